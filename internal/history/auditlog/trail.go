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

	"github.com/supvisors/supvisors/internal/history"
	"github.com/supvisors/supvisors/internal/history/lines"
	"github.com/supvisors/supvisors/internal/supervisor/logfile"
)

const (
	// sealDelay is how long a line may wait for the seal behind it.
	sealDelay = time.Minute
	// syncDelay is how long lines may wait to be brought to the disk together.
	syncDelay = 200 * time.Millisecond
	// maxPending is how many records may wait for a disk that takes none. Further ones are counted.
	maxPending = 10_000
)

// Options are those of a Trail.
type Options struct {
	Path     string
	MaxBytes int64 // the file is rotated at this size
	Backups  int   // old files that are kept
	Node     string
	Key      *Key
	Log      *slog.Logger
	// Sealed is told of each new seal, and of the number of the oldest line that is kept. It must not wait.
	Sealed func(s Seal, first int)
}

// Trail is a file that grows by one line for each Record.
type Trail struct {
	options Options
	writing *lines.Background // writes what is pending

	mu      sync.Mutex // held while the file is used, and before waiting
	file    *logfile.Writer
	last    int    // the number of the newest line
	hash    string // its hash
	sealed  bool   // it is a seal
	syncing bool   // its timer runs
	sealing *time.Timer
	rotated bool // since the last seal
	first   int  // the number of the oldest line
	failing bool // the last record could not be written

	waiting sync.Mutex // held for a moment
	pending []Record   // that are not written yet
	lost    int        // and those that will not be
	closed  bool       // changed with mu held too
}

// Open opens a trail, or begins one. What follows its last whole line, which a full disk or the end of the host has left, goes.
func Open(o Options) (*Trail, error) {
	t := &Trail{options: o}
	t.writing = lines.NewBackground(t.flush)
	if err := t.findEnd(); err != nil {
		return nil, fmt.Errorf("audit trail: %w", err)
	}
	var err error
	t.file, err = logfile.New(o.Path, o.MaxBytes, o.Backups)
	if err != nil {
		return nil, fmt.Errorf("audit trail: %w", err)
	}
	t.file.OnRotate(func() { // by a Write, which holds mu
		t.rotated = true
		_ = os.Chmod(o.Path, 0o600) // the folder is closed to others, too
	})
	t.first = t.oldest()
	return t, os.Chmod(o.Path, 0o600)
}

// oldest returns the number of the first line of all, 1 without one.
func (t *Trail) oldest() int {
	r := Record{ID: 1}
	if h, err := logfile.OpenHistory(t.options.Path); err == nil {
		if content, err := h.Open(h.Files()[len(h.Files())-1]); err == nil {
			_ = json.NewDecoder(io.NewSectionReader(content, 0, content.Size)).Decode(&r) // it may be empty
			content.Close()
		}
	}
	return r.ID
}

// findEnd reads the last line.
func (t *Trail) findEnd() error {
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
		from := max(0, content.Size-maxLine)
		tail := make([]byte, content.Size-from)
		_, err = content.ReadAt(tail, from)
		content.Close()
		if err != nil && !errors.Is(err, io.EOF) {
			return err
		}
		whole := bytes.LastIndexByte(tail, '\n') + 1
		if i == 0 && whole < len(tail) {
			if err := os.Truncate(t.options.Path, from+int64(whole)); err != nil {
				return err
			}
		}
		if whole == 0 {
			continue
		}
		line := tail[bytes.LastIndexByte(tail[:whole-1], '\n')+1 : whole]
		var r Record
		if err := json.Unmarshal(line, &r); err != nil {
			t.options.Log.Error("the last line of the audit trail was changed: verify tells more", "error", err)
		}
		t.last, t.hash, t.sealed = r.ID, hashOf(line), r.Kind == SealKind
		return nil
	}
	return nil
}

// Add writes a Record, which gets its number here. It does not wait long for a disk that stands.
func (t *Trail) Add(r Record) {
	t.waiting.Lock()
	full := t.closed || len(t.pending) == maxPending
	if full {
		t.lost++
	} else {
		t.pending = append(t.pending, r)
	}
	t.waiting.Unlock()
	if !full {
		t.writing.Try()
	}
}

func (t *Trail) flush() error {
	t.mu.Lock()
	defer t.mu.Unlock()
	err := t.write()
	if err == nil && !t.sealed && t.sealing == nil && !t.closed {
		t.sealing = time.AfterFunc(sealDelay, func() { _ = t.Seal() }) // an error was logged
	}
	return err
}

// write writes what is pending, in order.
func (t *Trail) write() (err error) {
	defer func() {
		if err != nil && !t.failing {
			t.options.Log.Error("audit trail cannot be written: its records wait", "error", err)
		}
		t.failing = err != nil
	}()
	for {
		t.waiting.Lock()
		next, lost := t.pending, t.lost
		t.waiting.Unlock()
		var r Record
		switch {
		case len(next) > 0:
			r = next[0]
			lost = 0
		case lost > 0:
			r = Record{
				Time: history.At(time.Now()),
				Node: t.options.Node,
				Kind: history.Daemon,
				Text: fmt.Sprintf("%d records are missing here: they could not be written", lost),
			}
		default:
			return nil
		}
		if err := t.append(&r); err != nil {
			return err
		}
		t.waiting.Lock()
		t.pending = t.pending[min(1, len(next)):]
		t.lost -= lost
		t.waiting.Unlock()
	}
}

// append writes a line.
func (t *Trail) append(r *Record) error {
	r.ID = t.last + 1
	r.Prev = t.hash
	if r.Kind == SealKind {
		if err := t.options.Key.seal(r); err != nil {
			return err
		}
	}
	line, err := r.line()
	if err != nil {
		return err
	}
	n, err := t.file.Write(line)
	if n < len(line) {
		if info, err := os.Stat(t.options.Path); err == nil && n > 0 {
			_ = os.Truncate(t.options.Path, info.Size()-int64(n)) // else it shows as a line that was changed
		}
		return err
	}
	if err != nil {
		t.options.Log.Warn("audit trail", "error", err)
	}
	t.last, t.hash, t.sealed = r.ID, hashOf(line), r.Kind == SealKind
	if !t.syncing {
		t.syncing = true
		time.AfterFunc(syncDelay, t.sync)
	}
	return nil
}

// sync has the disk keep what was written.
func (t *Trail) sync() {
	t.mu.Lock()
	t.syncing = false
	t.mu.Unlock()
	if f, err := os.Open(t.options.Path); err == nil {
		_ = f.Sync() // the error is that of later writes too
		f.Close()
	}
}

// Seal signs what was written since the last seal.
func (t *Trail) Seal() error {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.closed {
		return nil
	}
	return t.seal()
}

func (t *Trail) seal() error {
	if t.sealing != nil {
		t.sealing.Stop()
		t.sealing = nil
	}
	if err := t.write(); err != nil || t.sealed {
		return err
	}
	r := sealOf(t.last+1, history.At(time.Now()), t.options.Node)
	if err := t.append(&r); err != nil {
		t.options.Log.Error("audit trail cannot be sealed", "error", err)
		return err
	}
	if t.rotated {
		t.rotated, t.first = false, t.oldest()
	}
	t.options.Sealed(Seal{Node: t.options.Node, ID: t.last, Hash: t.hash, Key: t.options.Key.Public}, t.first)
	return nil
}

// Export seals the trail and writes the lines of a time, in history.TimeFormat, and those up to the next seal: so they can be verified. "" is no limit.
func (t *Trail) Export(w io.Writer, since, until string) error {
	files, err := t.open()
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
		if err := e.copy(io.NewSectionReader(f, 0, f.Size)); err != nil || e.over {
			return err
		}
	}
	return nil
}

// open seals the trail and returns its files up to there, the oldest first: what is written and rotated meanwhile is for the next export.
func (t *Trail) open() (files []*logfile.Content, err error) {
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
	sealed       bool // nothing was written behind the last seal
	over         bool
}

func (e *export) copy(r io.Reader) error {
	lines := bufio.NewScanner(r)
	lines.Buffer(nil, maxLine)
	for lines.Scan() {
		var one Record
		_ = json.Unmarshal(lines.Bytes(), &one) // whoever verifies it sees what is wrong with it
		if one.Time < e.since {
			continue
		}
		e.over = e.sealed && e.until != "" && one.Time > e.until
		if e.over {
			return nil
		}
		if _, err := e.w.Write(append(lines.Bytes(), '\n')); err != nil {
			return err
		}
		e.sealed = one.Kind == SealKind
	}
	return lines.Err()
}

// Close seals the trail. Later records are lost.
func (t *Trail) Close() error {
	t.mu.Lock()
	defer t.mu.Unlock()
	err := t.seal()
	t.waiting.Lock()
	t.closed = true
	t.waiting.Unlock()
	return errors.Join(err, t.file.Close())
}
