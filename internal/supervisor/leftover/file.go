package leftover

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/latch"
)

// format numbers the content of the file. One of another format tells nothing.
const format = 1

const (
	// slack is how much may be written about children that have gone before the file is written anew.
	slack = 64 << 10
	// moment is how long a start waits until the disk has its child. The disk of the state folder may stand still, and no program waits for it.
	moment = 500 * time.Millisecond
	// lastWait is how long the end of the daemon may.
	lastWait = time.Second
)

// ErrInUse tells that the daemon that writes the file lives.
var ErrInUse = errors.New("its daemon is running")

// Child is a child of a daemon, and all that another one needs to deal with it.
type Child struct {
	Group    string            `json:"group"`
	Name     string            `json:"name"`
	Program  string            `json:"program,omitempty"`
	Hook     string            `json:"hook,omitempty"` // it is this command around the process
	Listener bool              `json:"listener,omitempty"`
	Section  string            `json:"section,omitempty"` // a fingerprint of the configuration
	Watched  json.RawMessage   `json:"watched,omitempty"` // the files of restart_on_change at its start
	Socket   string            `json:"socket,omitempty"`  // of a FastCGI program
	UID      int               `json:"uid"`
	Dir      string            `json:"dir,omitempty"`
	Cgroup   string            `json:"cgroup,omitempty"` // the folder of its own one
	Stop     process.StopRules `json:"stop"`
	Files    [3]uint64         `json:"files"`          // inodes of what it gets as stdin, stdout and stderr; 0 for what others have too
	Held     map[string]uint64 `json:"held,omitempty"` // those of the sockets that its daemon holds for it, by URL
	PID      int               `json:"pid,omitempty"`
	Started  uint64            `json:"started,omitempty"` // ticks since the boot
	Ended    uint64            `json:"ended,omitempty"`   // ticks since the boot; set when only the rest of its process group lives

	Addresses []process.Address `json:"addresses,omitempty"` // that the host has for it
}

// line is one of the file: the first tells whose it is, the others are about children.
type line struct {
	Format    int               `json:"format,omitempty"`
	Place     string            `json:"place,omitempty"`
	Addresses []process.Address `json:"addresses,omitempty"` // that the daemon has added

	ID      int    `json:"id,omitempty"` // of a child between the two lines about it
	Child   *Child `json:"child,omitempty"`
	PID     int    `json:"pid,omitempty"` // of the daemon, or of the child
	Started uint64 `json:"started,omitempty"`
	Ended   uint64 `json:"ended,omitempty"`

	// These fields name a process whose post_stop has become due, or is no longer due.
	PostStopDue  string `json:"post_stop_due,omitempty"`
	PostStopDone string `json:"post_stop_done,omitempty"`
}

// File is the file of a daemon. Nil is none.
type File struct {
	path string
	log  *slog.Logger
	self line

	latches latch.Pool

	mu       sync.Mutex
	last     int            // ID
	starting map[int]*Child // by ID
	running  map[int]*Child // by pid
	lines    []byte         // that wait for the disk
	writing  bool           // a goroutine does
	waiting  []*latch.Latch // opened when there is nothing left to write
	size     int64          // 0 has the file written anew
	limit    int64
	failed   bool // the last change was not written, which was told
	late     bool // the disk has let somebody wait for longer than a moment, which was told

	postStops map[string]bool // the processes whose post_stop is due; guarded by mu

	file *os.File // of the one goroutine that writes
}

// Open takes over the file for this process, and returns the children that another one has left. They stay in it until they have Ended. The error is
// ErrInUse when there is a daemon that needs the file.
func Open(path string, log *slog.Logger) (*File, []Child, error) {
	f := &File{path: path, log: log, starting: map[int]*Child{}, running: map[int]*Child{}}
	where, err := place()
	if err != nil {
		return nil, nil, err
	}
	own, err := readStat(os.Getpid())
	if err != nil {
		return nil, nil, err
	}
	f.self = line{Format: format, Place: where, PID: os.Getpid(), Started: own.started}
	data, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, nil, err
	}
	f.self.Addresses = readAddresses(data, where)
	former, children := read(data, where)
	mine := former.PID == f.self.PID && former.Started == f.self.Started
	if !mine && Alive(former.PID, former.Started) {
		return nil, nil, fmt.Errorf("%s: %w", path, ErrInUse)
	}
	f.postStops = map[string]bool{}
	if former.Format != 0 { // The file is of this boot.
		f.postStops = readPostStops(data)
	}
	for i := range children {
		f.running[children[i].PID] = &children[i]
	}
	f.size, err = f.renew(f.all())
	if err != nil {
		return nil, nil, err
	}
	f.limit = 2*f.size + slack
	if mine { // an image before this one has begun
		return f, nil, nil
	}
	return f, slices.Clone(children), nil
}

// Daemon returns the pid of the daemon that writes the file at this moment, 0 if there is none but this process.
func Daemon(path string) int {
	where, err := place()
	if err != nil {
		return 0
	}
	data, _ := os.ReadFile(path) // without it, there is none
	if d, _ := read(data, where); d.PID != os.Getpid() && Alive(d.PID, d.Started) {
		return d.PID
	}
	return 0
}

// read returns the daemon that has written the file, and its children that live.
func read(data []byte, where string) (daemon line, alive []Child) {
	starting := map[int]*Child{}
	running := map[int]*Child{}
	var all []*Child
	for text := range bytes.Lines(data) {
		var l line
		if json.Unmarshal(text, &l) != nil { // the daemon was killed while it wrote
			continue
		}
		switch {
		case l.Format != 0:
			if l.Format != format || l.Place != where {
				return line{}, nil
			}
			daemon = l
		case daemon.Format == 0:
			return line{}, nil
		case l.Child != nil:
			all = append(all, l.Child)
			starting[l.ID], running[l.Child.PID] = l.Child, l.Child
		case l.Ended != 0 && running[l.PID] != nil:
			running[l.PID].Ended = l.Ended
		case starting[l.ID] != nil:
			starting[l.ID].PID = l.PID
			starting[l.ID].Started = l.Started
			running[l.PID] = starting[l.ID]
		}
	}
	known := map[int]bool{}
	rest := sync.OnceValue(groups)
	var lost []Child
	for _, c := range all {
		if c.PID == 0 {
			lost = append(lost, *c)
		} else if !known[c.PID] && c.lives(rest) {
			known[c.PID] = true
			alive = append(alive, *c)
		}
	}
	if len(lost) > 0 {
		find(lost, known)
		alive = append(alive, slices.DeleteFunc(lost, func(c Child) bool { return c.PID == 0 })...)
	}
	return daemon, alive
}

// Ended tells that a child has gone. That need not be written, because the reader of the file checks whether the child lives. But if the rest of its
// process group is to be stopped too, and outlived finds some, they are known by having been there at that time. Then Gone follows.
func (f *File) Ended(pid int, outlived func() bool) {
	if f == nil {
		return
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if c := f.running[pid]; c != nil && c.Stop.KillAsGroup && outlived() {
		c.Ended = now()
		f.append(line{PID: pid, Ended: c.Ended})
		return
	}
	delete(f.running, pid)
}

// Gone tells that nothing is left of the process group of a child.
func (f *File) Gone(pid int) {
	if f == nil {
		return
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if c := f.running[pid]; c != nil && c.Ended != 0 { // else the pid is in use again
		delete(f.running, pid)
	}
}

// Close ends the work on the file. It is removed unless it still lists a child, an address or a due post_stop.
func (f *File) Close() {
	if f == nil {
		return
	}
	f.mu.Lock()
	written := f.written()
	empty := len(f.running) == 0 && len(f.starting) == 0 && len(f.self.Addresses) == 0
	empty = empty && len(f.postStops) == 0
	f.mu.Unlock()
	closed := make(chan struct{})
	go func() {
		defer close(closed)
		if written != nil && !written.Wait(lastWait) {
			return
		}
		f.file.Close()
		if empty {
			os.Remove(f.path) // if it stays, it tells of nobody who lives
		}
	}()
	select {
	case <-closed:
	case <-time.After(lastWait):
	}
}

// Retry writes the file anew if the disk did not take the last change.
func (f *File) Retry() {
	if f == nil {
		return
	}
	f.mu.Lock()
	if !f.failed {
		f.mu.Unlock()
		return
	}
	f.write()
	f.unlockAndAwait()
}
