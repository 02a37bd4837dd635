package auditlog

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/state/history"
	"github.com/supvisors/supvisors/internal/state/history/auditchain"
	"github.com/supvisors/supvisors/internal/state/history/lines"
	"github.com/supvisors/supvisors/internal/supervisor/logfile"
)

const (
	// sealDelay is the maximum time until a new line is covered by a seal.
	sealDelay = time.Minute
	// syncDelay is how long an fsync is postponed so that it covers several lines.
	syncDelay = 200 * time.Millisecond
	// maxPending is the number of records that may queue up while writes fail. Further records are dropped and
	// counted.
	maxPending = 10_000
)

// Options configures a Log.
type Options struct {
	Path     string
	MaxBytes int64 // MaxBytes is the size at which the file is rotated.
	Backups  int   // Backups is the number of rotated files to retain.
	Node     string
	Key      *Key
	Log      *slog.Logger
	// OnSeal is called with each new seal and the ID of the oldest retained line. It must not block.
	OnSeal func(s auditchain.Seal, first int)
}

// Log is an audit log: a rotated file with one hash-chained line per Record. It is safe for concurrent use.
type Log struct {
	options Options
	// writing writes the pending records in the background.
	writing *lines.Background

	// mu guards the file and the fields below it. It is acquired before queueMu.
	mu      sync.Mutex
	file    *logfile.Writer
	last    int    // last is the ID of the newest line.
	hash    string // hash is the hash of the newest line.
	sealed  bool   // sealed is true if the newest line is a seal.
	syncing bool   // syncing is true if an fsync is scheduled.
	sealing *time.Timer
	rotated bool // rotated is true if the file was rotated since the last seal.
	first   int  // first is the ID of the oldest retained line.
	failing bool // failing is true if the most recent write failed.

	// queueMu guards the fields below. It is never held during I/O.
	queueMu sync.Mutex
	pending []auditchain.Record // pending holds the records that are not written yet.
	lost    int                 // lost counts the dropped records that the log does not mention yet.
	closed  bool                // closed is set while holding both mutexes, so either one suffices to read it.
}

// Open opens or creates an audit log. It truncates a partial last line that a full disk or a host crash has
// left.
func Open(o Options) (*Log, error) {
	t := &Log{options: o}
	t.writing = lines.NewBackground(t.flush)
	if err := t.findEnd(); err != nil {
		return nil, fmt.Errorf("audit trail: %w", err)
	}
	var err error
	t.file, err = logfile.New(o.Path, o.MaxBytes, o.Backups)
	if err != nil {
		return nil, fmt.Errorf("audit trail: %w", err)
	}
	// The callback runs inside Write, so t.mu is already held.
	t.file.OnRotate(func() {
		t.rotated = true
		// An error is harmless, because other users cannot access the directory either.
		_ = os.Chmod(o.Path, 0o600)
	})
	t.first = t.readOldestID()
	return t, os.Chmod(o.Path, 0o600)
}

// readOldestID returns the ID of the first line of the oldest file, or 1 if there is no such line.
func (t *Log) readOldestID() int {
	r := auditchain.Record{ID: 1}
	if h, err := logfile.OpenHistory(t.options.Path); err == nil {
		if content, err := h.Open(h.Files()[len(h.Files())-1]); err == nil {
			// Decoding fails if the file is empty, which leaves the default ID.
			_ = json.NewDecoder(io.NewSectionReader(content, 0, content.Size)).Decode(&r)
			content.Close()
		}
	}
	return r.ID
}

// findEnd truncates a partial last line, and loads the ID and hash of the last complete line.
func (t *Log) findEnd() error {
	h, err := logfile.OpenHistory(t.options.Path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	for i, f := range h.Files() {
		content, err := h.Open(f)
		if err != nil {
			return err
		}
		from := max(0, content.Size-auditchain.MaxLine)
		tail := make([]byte, content.Size-from)
		_, err = content.ReadAt(tail, from)
		content.Close()
		if err != nil && !errors.Is(err, io.EOF) {
			return err
		}
		lineEnd := bytes.LastIndexByte(tail, '\n') + 1
		if i == 0 && lineEnd < len(tail) {
			if err := os.Truncate(t.options.Path, from+int64(lineEnd)); err != nil {
				return err
			}
		}
		if lineEnd == 0 {
			continue
		}
		line := tail[bytes.LastIndexByte(tail[:lineEnd-1], '\n')+1 : lineEnd]
		var r auditchain.Record
		if err := json.Unmarshal(line, &r); err != nil {
			t.options.Log.Error("the last line of the audit trail was changed: verify it for details", "error", err)
		}
		t.last, t.hash, t.sealed = r.ID, auditchain.HashLine(line), r.Kind == auditchain.SealKind
		return nil
	}
	return nil
}

// New returns the audit record for a history record and the arguments of its API call.
func New(r history.Record, args json.RawMessage) auditchain.Record {
	return auditchain.Record{
		Time:    r.Time,
		Node:    r.Node,
		Kind:    string(r.Kind),
		Name:    r.Name,
		State:   r.State,
		User:    r.User,
		Address: r.Address,
		API:     r.API,
		Method:  r.Method,
		Result:  r.Result,
		Text:    r.Text,
		Args:    args,
	}
}

// Add queues a Record, which gets its ID when it is written. Add waits for the write, but only for a few
// seconds if the disk hangs.
func (t *Log) Add(r auditchain.Record) {
	t.queueMu.Lock()
	full := t.closed || len(t.pending) == maxPending
	if full {
		t.lost++
	} else {
		t.pending = append(t.pending, r)
	}
	t.queueMu.Unlock()
	if !full {
		t.writing.RunWithTimeout()
	}
}

func (t *Log) flush() error {
	t.mu.Lock()
	defer t.mu.Unlock()
	err := t.write()
	if err == nil && !t.sealed && t.sealing == nil && !t.closed {
		// Seal logs its own errors.
		t.sealing = time.AfterFunc(sealDelay, func() { _ = t.Seal() })
	}
	return err
}

// write writes the pending records in order, followed by a record that reports any dropped ones. The caller
// holds t.mu.
func (t *Log) write() (err error) {
	defer func() {
		if err != nil && !t.failing {
			t.options.Log.Error("audit trail cannot be written: its records are queued in memory", "error", err)
		}
		t.failing = err != nil
	}()
	for {
		t.queueMu.Lock()
		next, lost := t.pending, t.lost
		t.queueMu.Unlock()
		var r auditchain.Record
		switch {
		case len(next) > 0:
			r = next[0]
			lost = 0
		case lost > 0:
			r = auditchain.Record{
				Time: history.FormatTime(time.Now()),
				Node: t.options.Node,
				Kind: string(history.Daemon),
				Text: fmt.Sprintf("%d records are missing here: they could not be written", lost),
			}
		default:
			return nil
		}
		if err := t.append(&r); err != nil {
			return err
		}
		t.queueMu.Lock()
		t.pending = t.pending[min(1, len(next)):]
		t.lost -= lost
		t.queueMu.Unlock()
	}
}

// append links r to the previous line, signs it if it is a seal, and writes it. The caller holds t.mu.
func (t *Log) append(r *auditchain.Record) error {
	r.ID = t.last + 1
	r.Prev = t.hash
	if r.Kind == auditchain.SealKind {
		if err := t.options.Key.seal(r); err != nil {
			return err
		}
	}
	line, err := r.Line()
	if err != nil {
		return err
	}
	n, err := t.file.Write(line)
	if n < len(line) {
		if info, err := os.Stat(t.options.Path); err == nil && n > 0 {
			// Remove the partial line, which verification would otherwise report as tampering.
			_ = os.Truncate(t.options.Path, info.Size()-int64(n))
		}
		return err
	}
	if err != nil {
		t.options.Log.Warn("audit trail", "error", err)
	}
	t.last, t.hash, t.sealed = r.ID, auditchain.HashLine(line), r.Kind == auditchain.SealKind
	if !t.syncing {
		t.syncing = true
		time.AfterFunc(syncDelay, t.sync)
	}
	return nil
}

// sync commits the written lines to stable storage.
func (t *Log) sync() {
	t.mu.Lock()
	t.syncing = false
	t.mu.Unlock()
	if f, err := os.Open(t.options.Path); err == nil {
		// A disk error is ignored here, because later writes will report it too.
		_ = f.Sync()
		f.Close()
	}
}

// Seal appends a signature that covers the lines written since the last seal.
func (t *Log) Seal() error {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.closed {
		return nil
	}
	return t.seal()
}

func (t *Log) seal() error {
	if t.sealing != nil {
		t.sealing.Stop()
		t.sealing = nil
	}
	if err := t.write(); err != nil || t.sealed {
		return err
	}
	r := auditchain.NewSeal(t.last+1, history.FormatTime(time.Now()), t.options.Node)
	if err := t.append(&r); err != nil {
		t.options.Log.Error("audit trail cannot be sealed with a signature, so its newest records are "+
			"not signed yet", "error", err)
		return err
	}
	if t.rotated {
		t.rotated, t.first = false, t.readOldestID()
	}
	t.options.OnSeal(auditchain.Seal{
		Node: t.options.Node,
		ID:   t.last,
		Hash: t.hash,
		Key:  t.options.Key.Public,
	}, t.first)
	return nil
}

// Export seals the log and writes the lines between since and until to w. It continues up to the next seal so
// that the output can be verified. The times are in history.TimeFormat, and "" means no limit.
func (t *Log) Export(w io.Writer, since, until string) error {
	files, err := t.openSealed()
	defer func() {
		for _, f := range files {
			f.Close()
		}
	}()
	if err != nil {
		return err
	}
	e := export{w: w, since: since, until: until, sealed: true}
	for _, f := range files {
		if err := e.copy(io.NewSectionReader(f, 0, f.Size)); err != nil || e.isDone {
			return err
		}
	}
	return nil
}

// openSealed seals the log and opens its files, oldest first. Later writes and rotations do not affect the
// returned files.
func (t *Log) openSealed() (files []*logfile.Content, err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if !t.closed {
		if err := t.seal(); err != nil {
			return nil, err
		}
	}
	h, err := logfile.OpenHistory(t.options.Path)
	if err != nil {
		return nil, err
	}
	for _, f := range slices.Backward(h.Files()) {
		content, err := h.Open(f)
		if err != nil {
			return files, err
		}
		files = append(files, content)
	}
	return files, nil
}

type export struct {
	w            io.Writer
	since, until string
	sealed       bool // sealed is true if no line was exported after the last seal.
	isDone       bool
}

func (e *export) copy(r io.Reader) error {
	lines := bufio.NewScanner(r)
	lines.Buffer(nil, auditchain.MaxLine)
	for lines.Scan() {
		var one auditchain.Record
		// An invalid line is not an error here, because verifying the export reveals the damage.
		_ = json.Unmarshal(lines.Bytes(), &one)
		if one.Time < e.since {
			continue
		}
		e.isDone = e.sealed && e.until != "" && one.Time > e.until
		if e.isDone {
			return nil
		}
		if _, err := e.w.Write(append(lines.Bytes(), '\n')); err != nil {
			return err
		}
		e.sealed = one.Kind == auditchain.SealKind
	}
	return lines.Err()
}

// Close seals the log and closes the file. Records that are added later are dropped.
func (t *Log) Close() error {
	t.mu.Lock()
	defer t.mu.Unlock()
	err := t.seal()
	t.queueMu.Lock()
	t.closed = true
	t.queueMu.Unlock()
	return errors.Join(err, t.file.Close())
}
