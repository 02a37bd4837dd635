package dashboard

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"time"
	"unicode/utf8"

	"github.com/supvisors/supvisors/internal/lib/wakeup"
	"github.com/supvisors/supvisors/internal/supervisor/logfile"
)

// After reading fewer than smallChunk bytes, a log follower waits logBatchDelay before it reads again.
const (
	smallChunk    = 16 << 10
	logBatchDelay = 100 * time.Millisecond
)

// followLog sends new log output to a client until ctx is done.
func (d *Dashboard) followLog(ctx context.Context, l LogWatch, to chan<- message) {
	send := func(c LogChunk) error {
		// Label the chunk with the names that the client used in its request.
		c.Node = l.Node
		c.Process = l.Process
		c.Channel = l.Channel
		select {
		case to <- message{event: "log", data: encode(c)}:
			return nil
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	if err := d.streamLog(ctx, l, send); err != nil && ctx.Err() == nil {
		send(LogChunk{Error: faultText(err)}) // fails only if the client has disconnected
	}
}

// streamLog calls send for each new chunk of a local or remote log.
func (d *Dashboard) streamLog(ctx context.Context, l LogWatch, send func(LogChunk) error) error {
	node, ok := d.identifier(l.Node)
	if !ok {
		return fmt.Errorf("there is no node %s", l.Node)
	}
	if node == d.current().Self.Identifier {
		t, err := d.openTail(ctx, l, send)
		if err != nil {
			return err
		}
		return t.follow(ctx)
	}
	resp, err := d.getFromPeer(ctx, node, "follow", url.Values{
		"process": {l.Process},
		"channel": {l.Channel},
		"offset":  {strconv.FormatInt(l.Offset, 10)},
		"file":    {l.File},
		"time":    {strconv.FormatFloat(l.Time, 'f', -1, 64)},
	})
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	for documents := json.NewDecoder(resp.Body); ; {
		var chunk LogChunk
		if err := documents.Decode(&chunk); err == io.EOF {
			return errors.New("the node has closed the log stream")
		} else if err != nil {
			return err
		}
		if err := send(chunk); err != nil {
			return err
		}
	}
}

// servePeerFollow streams a local log to another node as a series of JSON LogChunks.
func (d *Dashboard) servePeerFollow(w http.ResponseWriter, r *http.Request) {
	q := r.URL.Query()
	offset, err := strconv.ParseInt(q.Get("offset"), 10, 64)
	if err != nil {
		writeError(w, http.StatusBadRequest, "offset: "+err.Error())
		return
	}
	since, _ := strconv.ParseFloat(q.Get("time"), 64) // zero stands for an unknown time
	rc := http.NewResponseController(w)
	documents := json.NewEncoder(flushWriter{w: w, rc: rc})
	t, err := d.openTail(r.Context(), LogWatch{
		Process: q.Get("process"),
		Channel: q.Get("channel"),
		File:    q.Get("file"),
		Offset:  offset,
		Time:    since,
	},
		func(c LogChunk) error { return documents.Encode(c) })
	if err != nil {
		writeError(w, http.StatusNotFound, faultText(err))
		return
	}
	rc.SetReadDeadline(time.Time{}) // fails only if deadlines are not supported
	w.Header().Set("Content-Type", "application/json")
	_ = rc.Flush()        // a disconnect cancels the request context
	t.follow(r.Context()) // the peer treats the end of the response as an error
}

// tail follows a log of this node.
type tail struct {
	log  *logfile.Follower
	send func(LogChunk) error
	rest []byte // the first bytes of an incomplete UTF-8 character
}

// openTail opens a local log for following, starting at the position in l.
func (d *Dashboard) openTail(ctx context.Context, l LogWatch, send func(LogChunk) error) (*tail, error) {
	path, err := d.logPath(ctx, l.Process, l.Channel)
	if err != nil {
		return nil, err
	}
	t := &tail{send: send}
	if l.Offset < 0 {
		t.log, err = logfile.Open(path, 0)
	} else {
		at := logfile.Position{Offset: l.Offset}
		at.File, _ = strconv.ParseUint(l.File, 10, 64) // zero stands for an unknown file
		t.log, err = logfile.OpenAt(path, at, time.UnixMicro(int64(l.Time*1e6)))
	}
	return t, err
}

// follow sends new log output until ctx is done, and then closes the log.
func (t *tail) follow(ctx context.Context) error {
	return t.log.Each(ctx, func(p logfile.Chunk) error {
		reset := p.IsTruncated || len(p.Data) == 0
		if reset {
			t.rest = nil
		}
		data := append(t.rest, p.Data...)
		// Hold back an incomplete UTF-8 character until its remaining bytes arrive.
		text := data[:len(data)-incompleteRuneLen(data)]
		from := p.Offset - int64(len(t.rest))
		t.rest = bytes.Clone(data[len(text):])
		if len(text) == 0 && !reset {
			return nil
		}
		chunk := LogChunk{File: strconv.FormatUint(p.File, 10), Rotated: reset, Time: now()}
		chunk.put(from, text)
		if err := t.send(chunk); err != nil || reset || len(p.Data) >= smallChunk {
			return err
		}
		// Pause, so that a program that writes line by line does not cause one event per line.
		wakeup.Sleep(ctx, logBatchDelay)
		return nil
	})
}

// incompleteRuneLen returns the length of the incomplete UTF-8 character at the end of data, or 0.
func incompleteRuneLen(data []byte) int {
	for n := 1; n < utf8.UTFMax && n <= len(data); n++ {
		if c := data[len(data)-n]; utf8.RuneStart(c) {
			if !utf8.FullRune(data[len(data)-n:]) {
				return n
			}
			return 0
		}
	}
	return 0
}
