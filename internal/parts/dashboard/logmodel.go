package dashboard

// The documents about logs.

// LogChunk is a piece of a log. Offsets count bytes from the beginning of its file.
type LogChunk struct {
	Node    string `json:"node"`
	Process string `json:"process"` // "" for the log of the daemon
	Channel string `json:"channel"` // stdout, stderr or main
	File    string `json:"file"`    // a number that the file keeps when it is rotated; "" for none
	From    int64  `json:"from"`
	To      int64  `json:"to"`
	Text    string `json:"text"`
	Lines   []int  `json:"lines"` // where in the piece lines begin, in bytes; it may begin with the rest of one
	Older   bool   `json:"older"` // there is more before it, be it in a file that was rotated
	Newer   bool   `json:"newer"` // there was more behind it
	// Rotated is set when the file has begun anew since the chunk before.
	Rotated bool    `json:"rotated"`
	Time    float64 `json:"time"` // when it was read
	// Error is why there is nothing to read.
	Error string `json:"error,omitempty"`
}

// Found is a piece of the answer to a search in a log.
type Found struct {
	Lines []FoundLine `json:"lines"` // the last one first
	// File and Offset are how far the search has come: another one goes on before them. Time is the time of the line there, 0 for none.
	File   string  `json:"file"`
	Offset int64   `json:"offset"`
	Time   float64 `json:"time"`
	End    bool    `json:"end"` // all was searched
	// ByFiles is set when lines do not begin with their times, so that whole files were taken by the times when they were written last.
	ByFiles bool   `json:"by_files"`
	Error   string `json:"error,omitempty"` // why the search has ended, or leaves out a file
}

// FoundLine is a line that matches.
type FoundLine struct {
	File   string  `json:"file"`
	Offset int64   `json:"offset"`
	Time   float64 `json:"time"` // with which it begins, 0 for none
	Text   string  `json:"text"` // its beginning, when it is very long
}

// Watching is what a page wants on its stream beside the changes.
type Watching struct {
	Stats []string   `json:"stats"` // nodes whose statistics are wanted, "*" for all
	Logs  []LogWatch `json:"logs"`
}

// LogWatch is a log to follow from an offset on; -1 is its end. File and Time are those of the chunk before, so that a page that comes back gets all that
// was rotated meanwhile.
type LogWatch struct {
	Node    string  `json:"node"`
	Process string  `json:"process"`
	Channel string  `json:"channel"`
	Offset  int64   `json:"offset"`
	File    string  `json:"file"`
	Time    float64 `json:"time"`
}
