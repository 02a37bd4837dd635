package dashboard

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"net/url"
	"strconv"
	"time"
	"unicode/utf8"

	"github.com/supvisors/supvisors/internal/lib/safepath"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/event"
	"github.com/supvisors/supvisors/internal/supervisor/logfile"
	"github.com/supvisors/supvisors/rpc"
)

const (
	// maxLogs is the maximum number of logs that one page can follow.
	maxLogs = 8
	// logChunk is the default and maxLogChunk the maximum number of log bytes per request.
	logChunk, maxLogChunk = 64 << 10, 1 << 20
)

// channels maps the channel names of the API to the output streams of a process.
var channels = map[string]event.Channel{"stdout": event.Stdout, "stderr": event.Stderr}

// logPath returns the path of a local log, if the caller in ctx may read it. The channel "main" selects the daemon's log.
func (d *Dashboard) logPath(ctx context.Context, name, channel string) (string, error) {
	if channel == "main" {
		return d.cfg.MainLog()
	}
	c, ok := channels[channel]
	if !ok {
		return "", fmt.Errorf("channel %q is not one of stdout, stderr, main", channel)
	}
	ns := process.ParseNamespec(name)
	if err := d.cfg.Logs.AuthorizeRawRead(ctx, ns, c); err != nil {
		return "", err
	}
	return d.cfg.Supervisor.LogPath(ns, c)
}

// logPart selects up to limit bytes before or after an offset in one file of a log. An offset of -1 is unset;
// if both are unset, it selects the end of the log.
type logPart struct {
	file                 uint64 // file ID; 0 means the current file
	before, after, limit int64
}

// lastOf selects the last limit bytes of a log.
func lastOf(limit int64) logPart { return logPart{before: -1, after: -1, limit: limit} }

func (p logPart) query(name, channel string) url.Values {
	number := func(n int64) []string { return []string{strconv.FormatInt(n, 10)} }
	return url.Values{
		"process": {name},
		"channel": {channel},
		"file":    {strconv.FormatUint(p.file, 10)},
		"before":  number(p.before),
		"after":   number(p.after),
		"limit":   number(p.limit),
	}
}

// readLog reads a part of a log on a node.
func (d *Dashboard) readLog(ctx context.Context, node, name, channel string, part logPart) (LogChunk, error) {
	if node == d.current().Self.Identifier {
		return d.readLocalLog(ctx, name, channel, part)
	}
	resp, err := d.getFromPeer(ctx, node, "log", part.query(name, channel))
	if err != nil {
		return LogChunk{}, err
	}
	defer resp.Body.Close()
	var chunk LogChunk
	return chunk, json.NewDecoder(io.LimitReader(resp.Body, maxPeerResponse)).Decode(&chunk)
}

// openLogHistory opens a local log together with its rotated files. It returns nil if nothing has been written
// yet.
func (d *Dashboard) openLogHistory(ctx context.Context, name, channel string) (*logfile.History, error) {
	path, err := d.logPath(ctx, name, channel)
	var missing *logfile.NoFileError
	if errors.As(err, &missing) && missing.Path != "" {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	h, err := logfile.OpenHistory(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return h, err
}

func (d *Dashboard) readLocalLog(ctx context.Context, name, channel string, part logPart) (LogChunk, error) {
	chunk := LogChunk{Node: d.current().Self.Identifier, Process: name, Channel: channel, Time: now()}
	h, err := d.openLogHistory(ctx, name, channel)
	if err != nil || h == nil {
		return chunk, err
	}
	files, i := h.Files(), 0
	if part.file != 0 {
		i = h.Index(part.file)
	} else if c, isOfProcess := channels[channel]; isOfProcess {
		chunk.IsShared = d.cfg.Supervisor.SharesLog(process.ParseNamespec(name), c)
	}
	// If rotation has deleted the requested file, continue with the oldest remaining file.
	if i < 0 && part.after >= 0 {
		i = len(files) - 1
		part.after = 0
	}
	for i >= 0 && i < len(files) {
		file, err := h.Open(files[i])
		if err != nil {
			return chunk, err
		}
		more, err := chunk.read(file, part)
		file.Close()
		chunk.File = strconv.FormatUint(files[i].ID, 10)
		chunk.Older = chunk.From > 0 || i+1 < len(files)
		chunk.Newer = more || i > 0
		if err != nil || chunk.To > chunk.From {
			return chunk, err
		}
		// The range is empty in this file, so continue in the adjacent file.
		if part.after >= 0 {
			i -= 1
			part.after = 0
		} else {
			i += 1
			part.before = -1
		}
	}
	return chunk, nil
}

// read fills c with a part of one file, without splitting a UTF-8 character. It reports whether more data
// follows.
func (c *LogChunk) read(file *logfile.Content, part logPart) (more bool, err error) {
	from, to := part.after, file.Size
	if from >= 0 {
		from, to = min(from, to), min(from+part.limit, to)
	} else {
		if part.before >= 0 {
			to = min(part.before, to)
		}
		from = max(0, to-part.limit)
	}
	data := make([]byte, min(to+1, file.Size)-from)
	n, err := file.ReadAt(data, from)
	if err != nil && err != io.EOF { // the file may have been truncated meanwhile
		return false, err
	}
	data = data[:min(int64(n), to-from)]
	if n == len(data) || !utf8.RuneStart(data[:n][n-1]) { // the last character may be incomplete
		data = data[:len(data)-incompleteRuneLen(data)]
	}
	cut := 0
	// Skip leading UTF-8 continuation bytes, which belong to the previous chunk.
	for from > 0 && cut < min(len(data), utf8.UTFMax-1) && !utf8.RuneStart(data[cut]) {
		cut++
	}
	c.put(from+int64(cut), data[cut:])
	return to < file.Size, nil
}

// put sets the content of c to data, which starts at file offset from.
func (c *LogChunk) put(from int64, data []byte) {
	c.From = from
	c.To = from + int64(len(data))
	c.Text = string(data)
	c.Lines = []int{}
	for i, b := range data {
		if b == '\n' {
			c.Lines = append(c.Lines, i+1)
		}
	}
}

// parseLogPart parses the log range of a query. If the range is invalid, it writes an error response and
// returns false.
func parseLogPart(w http.ResponseWriter, q url.Values) (part logPart, ok bool) {
	part = lastOf(logChunk)
	part.file, _ = strconv.ParseUint(q.Get("file"), 10, 64) // defaults to the current file
	for name, into := range map[string]*int64{"before": &part.before, "after": &part.after, "limit": &part.limit} {
		if value := q.Get(name); value != "" {
			n, err := strconv.ParseInt(value, 10, 64)
			if err != nil || n < -1 {
				writeError(w, http.StatusBadRequest, fmt.Sprintf("%s: %q is not a number of bytes", name, value))
				return part, false
			}
			*into = n
		}
	}
	part.limit = min(max(part.limit, utf8.UTFMax), maxLogChunk) // at least one UTF-8 character
	return part, true
}

// serveLog responds with a part of a log.
func (d *Dashboard) serveLog(w http.ResponseWriter, r *http.Request) {
	q := r.URL.Query()
	part, ok := parseLogPart(w, q)
	if !ok {
		return
	}
	node, ok := d.requestedNode(w, q)
	if !ok {
		return
	}
	chunk, err := d.readLog(r.Context(), node, q.Get("process"), q.Get("channel"), part)
	if err != nil {
		writeError(w, http.StatusNotFound, faultText(err))
		return
	}
	writeJSON(w, http.StatusOK, chunk)
}

// serveLogFile sends a complete log file unmodified, as a download.
func (d *Dashboard) serveLogFile(w http.ResponseWriter, r *http.Request) {
	q := r.URL.Query()
	node, ok := d.requestedNode(w, q)
	if !ok {
		return
	}
	name := q.Get("process")
	channel := q.Get("channel")
	w.Header().Set("Content-Disposition", fmt.Sprintf("attachment; filename=%q", attachmentName(name, channel)))
	if node == d.current().Self.Identifier {
		d.sendFile(r.Context(), w, name, channel)
		return
	}
	resp, err := d.getFromPeer(r.Context(), node, "file", url.Values{"process": {name}, "channel": {channel}})
	if err != nil {
		writeError(w, http.StatusNotFound, faultText(err))
		return
	}
	defer resp.Body.Close()
	send(w, resp.Body, resp.ContentLength)
}

// servePeerFile sends a complete local log file to another node.
func (d *Dashboard) servePeerFile(w http.ResponseWriter, r *http.Request) {
	d.sendFile(r.Context(), w, r.URL.Query().Get("process"), r.URL.Query().Get("channel"))
}

func (d *Dashboard) sendFile(ctx context.Context, w http.ResponseWriter, name, channel string) {
	path, err := d.logPath(ctx, name, channel)
	if err != nil {
		writeError(w, http.StatusNotFound, faultText(err))
		return
	}
	file, info, err := safepath.OpenRegular(path)
	if err != nil {
		writeError(w, http.StatusNotFound, err.Error())
		return
	}
	defer file.Close()
	send(w, file, info.Size())
}

// send sends size bytes of plain text. If the source has shrunk, the connection closes early, so that the
// client can detect the truncation.
func send(w http.ResponseWriter, from io.Reader, size int64) {
	h := w.Header()
	h.Set("Content-Type", "text/plain; charset=utf-8")
	h.Set("Content-Length", strconv.FormatInt(size, 10))
	// The error is ignored because the response has already started.
	io.CopyN(deadlineWriter{w: w, rc: http.NewResponseController(w)}, from, size)
}

// deadlineWriter renews the write deadline of a response before each write.
type deadlineWriter struct {
	w  io.Writer
	rc *http.ResponseController
}

func (p deadlineWriter) Write(data []byte) (int, error) {
	p.rc.SetWriteDeadline(time.Now().Add(writeTimeout))
	return p.w.Write(data)
}

// attachmentName returns the download name of a log, replacing characters that are unsafe in file names.
func attachmentName(name, channel string) string {
	safe := []rune(name)
	for i, c := range safe {
		if c == ':' || c == '/' || c == '\\' || c < ' ' || c == '"' {
			safe[i] = '_'
		}
	}
	if name == "" {
		return "supervisord.log"
	}
	return string(safe) + "-" + channel + ".log"
}

// faultText returns the message of err for users, without the code of an RPC fault.
func faultText(err error) string {
	var fault *rpc.Fault
	if errors.As(err, &fault) {
		return fault.Text
	}
	return err.Error()
}
