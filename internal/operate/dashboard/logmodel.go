package dashboard

// This file defines the API documents for logs.

// LogChunk is a contiguous part of a log. From and To are byte offsets in its file.
type LogChunk struct {
	Node    string `json:"node"`
	Process string `json:"process"` // "" for the log of the daemon
	Channel string `json:"channel"` // stdout, stderr or main
	File    string `json:"file"`    // file ID that survives rotation; empty if there is no file
	From    int64  `json:"from"`
	To      int64  `json:"to"`
	Text    string `json:"text"`
	Lines   []int  `json:"lines"` // byte offsets in Text at which lines start; Text may start mid-line
	Older   bool   `json:"older"` // there is earlier output, possibly in a rotated file
	Newer   bool   `json:"newer"` // there was later output when the chunk was read
	// Rotated is set if the log was rotated or truncated since the previous chunk.
	Rotated bool    `json:"rotated"`
	Time    float64 `json:"time"` // when the chunk was read
	// IsShared is set if another process writes to the same file. Only a chunk with the end of the log says so.
	IsShared bool `json:"shared,omitempty"`
	// Error is the reason why the log could not be read.
	Error string `json:"error,omitempty"`
}

// Found is one batch of the streamed response to a log search.
type Found struct {
	Lines []FoundLine `json:"lines"` // newest first
	// File and Offset are the position that the backward search has reached; a follow-up search continues
	// there. Time is the timestamp of the line at that position, or 0.
	File   string  `json:"file"`
	Offset int64   `json:"offset"`
	Time   float64 `json:"time"`
	End    bool    `json:"end"` // set if the whole log has been searched
	// ByFiles is set if the lines have no timestamps, so that the time range selected whole files by
	// modification time.
	ByFiles bool   `json:"by_files"`
	Error   string `json:"error,omitempty"` // why the search stopped or skipped a file
}

// FoundLine is a log line that matches a search.
type FoundLine struct {
	File   string  `json:"file"`
	Offset int64   `json:"offset"`
	Time   float64 `json:"time"` // timestamp at the start of the line, or 0
	Text   string  `json:"text"` // truncated if the line is very long
}

// Watching lists the statistics and logs that a client receives on its event stream in addition to state
// changes.
type Watching struct {
	Stats []string   `json:"stats"` // nodes whose statistics are wanted, "*" for all
	Logs  []LogWatch `json:"logs"`
}

// LogWatch names a log to follow, starting at Offset; -1 means the end of the log. File and Time come from the
// previous chunk, so that a client that reconnects also receives output that was rotated in the meantime.
type LogWatch struct {
	Node    string  `json:"node"`
	Process string  `json:"process"`
	Channel string  `json:"channel"`
	Offset  int64   `json:"offset"`
	File    string  `json:"file"`
	Time    float64 `json:"time"`
}
