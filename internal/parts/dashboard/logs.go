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
	"os"
	"strconv"
	"syscall"
	"time"
	"unicode/utf8"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/safepath"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/event"
	"github.com/supvisors/supvisors/internal/supervisor/logfile"
	"github.com/supvisors/supvisors/rpc"
)

const (
	// maxLogs bounds the logs that one page follows.
	maxLogs = 8
	// logChunk is how much of a log is read unless the page says, and maxLogChunk at most, in bytes.
	logChunk, maxLogChunk = 64 << 10, 1 << 20
)

// channels are the words for the outputs of a process.
var channels = map[string]event.Channel{"stdout": event.Stdout, "stderr": event.Stderr}

// path is where this node has a log; the channel main is the log of the daemon.
func (d *Dashboard) path(name, channel string) (string, error) {
	if channel == "main" {
		return d.cfg.MainLog()
	}
	c, ok := channels[channel]
	if !ok {
		return "", fmt.Errorf("channel %q is none of stdout, stderr, main", channel)
	}
	return d.cfg.Supervisor.LogPath(process.ParseNamespec(name), c)
}

// logPart is what is wanted of a log: up to limit bytes before an offset in one of its files, or after it. -1 is none, and both none the end.
type logPart struct {
	file                 uint64 // 0 is the log itself
	before, after, limit int64
}

// lastOf is the end of a log.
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
		return d.readOwnLog(name, channel, part)
	}
	resp, err := d.remote(ctx, node, "log", part.query(name, channel))
	if err != nil {
		return LogChunk{}, err
	}
	defer resp.Body.Close()
	var chunk LogChunk
	return chunk, json.NewDecoder(io.LimitReader(resp.Body, maxAnswer)).Decode(&chunk)
}

// history is a log of this node with its older files, nil when nothing has been written yet.
func (d *Dashboard) history(name, channel string) (*logfile.History, error) {
	path, err := d.path(name, channel)
	var missing *supervisor.NoFileError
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

func (d *Dashboard) readOwnLog(name, channel string, part logPart) (LogChunk, error) {
	chunk := LogChunk{Node: d.current().Self.Identifier, Process: name, Channel: channel, Time: now()}
	h, err := d.history(name, channel)
	if err != nil || h == nil {
		return chunk, err
	}
	files, i := h.Files(), 0
	if part.file != 0 {
		i = h.Index(part.file)
	}
	if i < 0 && part.after >= 0 { // rotated away meanwhile: go on with what there is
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
		if part.after >= 0 { // the end of a file is the beginning of the next one, and the other way round
			i -= 1
			part.after = 0
		} else {
			i += 1
			part.before = -1
		}
	}
	return chunk, nil
}

// read reads a part of one file, without cutting a character. It tells whether there is more behind it.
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
	if err != nil && err != io.EOF { // it may have become shorter meanwhile
		return false, err
	}
	data = data[:min(int64(n), to-from)]
	if n == len(data) || !utf8.RuneStart(data[:n][n-1]) { // a character may go on behind it
		data = data[:len(data)-incomplete(data)]
	}
	cut := 0
	for from > 0 && cut < min(len(data), utf8.UTFMax-1) && !utf8.RuneStart(data[cut]) { // it belongs to the piece before
		cut++
	}
	c.put(from+int64(cut), data[cut:])
	return to < file.Size, nil
}

// put makes data what is at an offset.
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

// openLog opens a log and returns its size. To open a FIFO must not wait for a writer.
func openLog(path string) (*os.File, int64, error) {
	file, err := safepath.OpenFile(path, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return nil, 0, err
	}
	info, err := file.Stat()
	if err == nil && !info.Mode().IsRegular() {
		err = errors.New("this log is no file that could be read")
	}
	if err != nil {
		file.Close()
		return nil, 0, err
	}
	return file, info.Size(), nil
}

// partOf reads which part of a log a request wants. When it makes no sense, the answer is given.
func partOf(w http.ResponseWriter, q url.Values) (part logPart, ok bool) {
	part = lastOf(logChunk)
	part.file, _ = strconv.ParseUint(q.Get("file"), 10, 64) // none is the log itself
	for name, into := range map[string]*int64{"before": &part.before, "after": &part.after, "limit": &part.limit} {
		if value := q.Get(name); value != "" {
			n, err := strconv.ParseInt(value, 10, 64)
			if err != nil || n < -1 {
				refuse(w, http.StatusBadRequest, fmt.Sprintf("%s: %q is not a number of bytes", name, value))
				return part, false
			}
			*into = n
		}
	}
	part.limit = min(max(part.limit, utf8.UTFMax), maxLogChunk) // not less than a character
	return part, true
}

// serveLog answers with a part of a log.
func (d *Dashboard) serveLog(w http.ResponseWriter, r *http.Request) {
	q := r.URL.Query()
	part, ok := partOf(w, q)
	if !ok {
		return
	}
	node, ok := d.nodeOf(w, q)
	if !ok {
		return
	}
	chunk, err := d.readLog(r.Context(), node, q.Get("process"), q.Get("channel"), part)
	if err != nil {
		refuse(w, http.StatusNotFound, faultText(err))
		return
	}
	answer(w, http.StatusOK, chunk)
}

// serveLogFile sends a whole log, byte by byte as it is.
func (d *Dashboard) serveLogFile(w http.ResponseWriter, r *http.Request) {
	q := r.URL.Query()
	node, ok := d.nodeOf(w, q)
	if !ok {
		return
	}
	name := q.Get("process")
	channel := q.Get("channel")
	w.Header().Set("Content-Disposition", fmt.Sprintf("attachment; filename=%q", attachment(name, channel)))
	if node == d.current().Self.Identifier {
		d.sendFile(w, name, channel)
		return
	}
	resp, err := d.remote(r.Context(), node, "file", url.Values{"process": {name}, "channel": {channel}})
	if err != nil {
		refuse(w, http.StatusNotFound, faultText(err))
		return
	}
	defer resp.Body.Close()
	send(w, resp.Body, resp.ContentLength)
}

// takeFile sends a whole log of this node to a peer.
func (d *Dashboard) takeFile(w http.ResponseWriter, r *http.Request) {
	d.sendFile(w, r.URL.Query().Get("process"), r.URL.Query().Get("channel"))
}

func (d *Dashboard) sendFile(w http.ResponseWriter, name, channel string) {
	path, err := d.path(name, channel)
	if err != nil {
		refuse(w, http.StatusNotFound, faultText(err))
		return
	}
	file, size, err := openLog(path)
	if err != nil {
		refuse(w, http.StatusNotFound, err.Error())
		return
	}
	defer file.Close()
	send(w, file, size)
}

// send sends text of a known length. What became shorter meanwhile ends the connection early, so that nobody takes it for the whole.
func send(w http.ResponseWriter, from io.Reader, size int64) {
	h := w.Header()
	h.Set("Content-Type", "text/plain; charset=utf-8")
	h.Set("Content-Length", strconv.FormatInt(size, 10))
	io.CopyN(patient{w: w, rc: http.NewResponseController(w)}, from, size) // an error means that the browser has gone, too
}

// patient gives each write its own time.
type patient struct {
	w  io.Writer
	rc *http.ResponseController
}

func (p patient) Write(data []byte) (int, error) {
	p.rc.SetWriteDeadline(time.Now().Add(writeTimeout))
	return p.w.Write(data)
}

// attachment is the name of a file with a log: what is special in names of files is replaced.
func attachment(name, channel string) string {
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

// faultText is what a user is told of an error.
func faultText(err error) string {
	var fault *rpc.Fault
	if errors.As(err, &fault) {
		return fault.Text
	}
	return err.Error()
}
