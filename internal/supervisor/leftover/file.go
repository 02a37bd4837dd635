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

// format is the version of the file format. Files with another version are ignored.
const format = 1

const (
	// slack is how many bytes the file may grow beyond twice its compacted size before it is rewritten.
	slack = 64 << 10
	// writeTimeout is how long a program's start waits for its record to be written. It keeps a hung disk from
	// blocking starts.
	writeTimeout = 500 * time.Millisecond
	// closeTimeout is how long Close waits for pending writes.
	closeTimeout = time.Second
)

// ErrInUse means that the file belongs to another daemon that is still running.
var ErrInUse = errors.New("its daemon is running")

// A Child describes a child process, with everything that a later daemon needs to adopt or stop it.
type Child struct {
	Group   string `json:"group"`
	Name    string `json:"name"`
	Program string `json:"program,omitempty"`
	// Hook names the hook, if the child is a hook command and not the program itself.
	Hook     string `json:"hook,omitempty"`
	Listener bool   `json:"listener,omitempty"`
	// Section is a fingerprint of the program's configuration.
	Section string `json:"section,omitempty"`
	// Watched is the state of the restart_on_change files when the child started.
	Watched json.RawMessage `json:"watched,omitempty"`
	// Port is the port of a replica.
	Port int `json:"port,omitempty"`
	// Socket is the socket of a FastCGI program.
	Socket string `json:"socket,omitempty"`
	UID    int    `json:"uid"`
	Dir    string `json:"dir,omitempty"`
	// Cgroup is the directory of the child's own cgroup, if any.
	Cgroup string            `json:"cgroup,omitempty"`
	Stop   process.StopRules `json:"stop"`
	// WatchesMemoryMax is true if the child's memory_max acts as memory_restart.
	WatchesMemoryMax bool `json:"watches_memory_max,omitempty"`
	// StopEndsTree is true if a stop ends the child's descendants. With Stop.StopsTree, every exit does.
	StopEndsTree bool `json:"stop_ends_tree,omitempty"`
	// Files holds the inodes of the child's stdin, stdout and stderr. An entry is 0 if other processes share
	// the file.
	Files [3]uint64 `json:"files"`
	// Held maps the URL of each socket that the daemon holds for the child to its inode.
	Held map[string]uint64 `json:"held,omitempty"`
	PID  int               `json:"pid,omitempty"`
	// Started is the start time in clock ticks since boot.
	Started uint64 `json:"started,omitempty"`
	// Ended is the exit time in clock ticks since boot. It is set only if members of the child's process group,
	// or Descendants, outlive the child.
	Ended uint64 `json:"ended,omitempty"`
	// Marker is the marker that the child's descendants inherit, or "". See Mark.
	Marker string `json:"marker,omitempty"`
	// Descendants lists the remaining processes of a tree whose main process has exited. Open finds these processes.
	Descendants []Process `json:"-"`

	// Addresses lists the IP addresses that the host has for this child.
	Addresses []process.Address `json:"addresses,omitempty"`
}

// record is one JSON line of the file. The first record identifies the daemon, and the others describe its
// children.
type record struct {
	Format int    `json:"format,omitempty"`
	Place  string `json:"place,omitempty"`
	// InitStarted is the start time of process 1, or "" if it is unknown.
	InitStarted string `json:"init_started,omitempty"`
	// Addresses lists the IP addresses that the daemon has added to the host.
	Addresses []process.Address `json:"addresses,omitempty"`

	// ID links the two records of a child, which are written before and after the fork.
	ID    int    `json:"id,omitempty"`
	Child *Child `json:"child,omitempty"`
	// PID is the daemon's pid in a header record, and otherwise the child's pid.
	PID     int    `json:"pid,omitempty"`
	Started uint64 `json:"started,omitempty"`
	Ended   uint64 `json:"ended,omitempty"`

	// These fields name a process whose post_stop has become due, or is no longer due.
	PostStopDue  string `json:"post_stop_due,omitempty"`
	PostStopDone string `json:"post_stop_done,omitempty"`

	// BegunStop is written by the watchdog of a dead daemon.
	BegunStop *BegunStop `json:"begun_stop,omitempty"`

	// A line with stopID has at most one of these fields. Without any, it says that no managed process is stopped.
	Stopped        string          `json:"stopped,omitempty"`
	Unstopped      string          `json:"unstopped,omitempty"`
	ManagedStops   json.RawMessage `json:"managed_stops,omitempty"`
	HasDaemonEnded bool            `json:"daemon_ended,omitempty"`
}

// A File records the children of this daemon. It is safe for concurrent use. A nil *File records nothing.
type File struct {
	path string
	log  *slog.Logger
	self record

	latches latch.Pool

	mu sync.Mutex
	// lastID is the most recently assigned record ID.
	lastID   int
	starting map[int]*Child // keyed by record ID
	running  map[int]*Child // keyed by pid
	// pending holds the encoded records that have not been written yet.
	pending []byte
	// isWriting reports whether the writer goroutine is running.
	isWriting bool
	// waiting holds the latches to open when all pending records are written.
	waiting []*latch.Latch
	// size is the file size in bytes. Setting it to 0 forces a rewrite.
	size  int64
	limit int64
	// hasFailed reports that the last write failed and a warning was logged.
	hasFailed bool
	// isStalled reports that a caller has waited longer than writeTimeout and a warning was logged.
	isStalled bool

	postStops map[string]bool // the processes whose post_stop is due; guarded by mu
	stops     stops           // guarded by mu

	// file is owned by the writer goroutine.
	file *os.File
}

// Open takes over the file and returns the surviving children of an earlier daemon. They stay recorded until
// Ended is called for them. If that daemon is still running, the error wraps ErrInUse.
func Open(path string, log *slog.Logger) (*File, []Child, error) {
	f := &File{path: path, log: log, starting: map[int]*Child{}, running: map[int]*Child{}}
	scope, err := pidScope()
	if err != nil {
		return nil, nil, err
	}
	own, err := readStat(os.Getpid())
	if err != nil {
		return nil, nil, err
	}
	f.self = record{Format: format, Place: scope, PID: os.Getpid(), Started: own.StartTicks, InitStarted: readInitStart()}
	data, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, nil, err
	}
	f.self.Addresses = readAddresses(data, scope)
	former, children := parseFile(data, scope)
	mine := former.PID == f.self.PID && former.Started == f.self.Started
	if !mine && Alive(former.PID, former.Started) {
		return nil, nil, fmt.Errorf("%s: %w", path, ErrInUse)
	}
	f.stops = inheritStops(data, former, f.self)
	f.postStops = map[string]bool{}
	// The file was written during this boot.
	if former.Format != 0 {
		f.postStops = readPostStops(data)
	}
	for i := range children {
		f.running[children[i].PID] = &children[i]
	}
	// A full disk must not hide the children that the old file lists. Retry repeats the write.
	size, err := f.rewrite(f.snapshot())
	f.noteWrite(size, true, err)
	// This process wrote the file before it re-executed itself, so the children are not leftovers.
	if mine {
		return f, nil, nil
	}
	return f, slices.Clone(children), nil
}

// Path returns the path of the file.
func (f *File) Path() string { return f.path }

// Daemon returns the pid of the running daemon that owns the file. It returns 0 if there is none, or if this
// process is the owner.
func Daemon(path string) int {
	scope, err := pidScope()
	if err != nil {
		return 0
	}
	// An unreadable file counts as having no owner.
	data, _ := os.ReadFile(path)
	if d, _ := parseFile(data, scope); d.PID != os.Getpid() && Alive(d.PID, d.Started) {
		return d.PID
	}
	return 0
}

// parseFile returns the header record of the daemon that wrote the file, and its surviving children.
func parseFile(data []byte, scope string) (daemon record, alive []Child) {
	starting := map[int]*Child{}
	running := map[int]*Child{}
	var all []*Child
	for text := range bytes.Lines(data) {
		var l record
		// Skip an incomplete record, which a daemon leaves if it is killed during a write.
		if json.Unmarshal(text, &l) != nil {
			continue
		}
		switch {
		case l.Format != 0:
			if l.Format != format || l.Place != scope {
				return record{}, nil
			}
			daemon = l
		case daemon.Format == 0:
			return record{}, nil
		case l.Child != nil:
			all = append(all, l.Child)
			starting[l.ID], running[l.Child.PID] = l.Child, l.Child
		case l.BegunStop != nil && running[l.BegunStop.PID] != nil:
			l.BegunStop.applyTo(running[l.BegunStop.PID])
		case l.Ended != 0 && running[l.PID] != nil:
			running[l.PID].Ended = l.Ended
		case starting[l.ID] != nil:
			starting[l.ID].PID = l.PID
			starting[l.ID].Started = l.Started
			running[l.PID] = starting[l.ID]
		}
	}
	known := map[int]bool{}
	rest := sync.OnceValue(leaderlessGroups)
	inherited := sync.OnceValue(newInheritanceIndex)
	var lost []Child
	for _, c := range all {
		if c.PID != 0 && running[c.PID] == c && c.Stop.StopsTree && !c.Stop.KillTree && !Alive(c.PID, c.Started) {
			c.Descendants = append(c.Descendants, inherited().descendantsOf(c, rest()[c.PID])...)
		}
		if len(c.Descendants) > 0 {
			c.Ended = max(c.Ended, c.Started) // The real time may be unknown.
		}
		if c.PID == 0 {
			lost = append(lost, *c)
		} else if !known[c.PID] && (len(c.Descendants) > 0 || c.hasSurvivors(rest)) {
			known[c.PID] = true
			alive = append(alive, *c)
		}
	}
	if len(lost) > 0 {
		findByPipes(lost, known)
		alive = append(alive, slices.DeleteFunc(lost, func(c Child) bool { return c.PID == 0 })...)
	}
	return daemon, alive
}

// Ended reports that a child has exited. Normally nothing is written, because readers check whether a child is
// alive.
//
// If the child has killasgroup set or ends with its tree, and outlived reports surviving group members, the exit time is
// recorded, so that a later daemon can recognize them. The caller must then call Gone when the group is empty.
func (f *File) Ended(pid int, outlived func() bool) {
	if f == nil {
		return
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if c := f.running[pid]; c != nil && (c.Stop.KillAsGroup || c.Stop.StopsTree) && outlived() {
		c.Ended = TicksSinceBoot()
		f.append(record{PID: pid, Ended: c.Ended})
		return
	}
	delete(f.running, pid)
}

// Gone reports that the process group of an exited child has become empty.
func (f *File) Gone(pid int) {
	if f == nil {
		return
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	// If Ended is 0, the pid has been reused by a new child.
	if c := f.running[pid]; c != nil && c.Ended != 0 {
		delete(f.running, pid)
	}
}

// Close closes the file, and removes it unless it still lists a child, an address, a stop or a due post_stop.
func (f *File) Close() {
	if f == nil {
		return
	}
	f.mu.Lock()
	written := f.flushLatch()
	empty := len(f.running) == 0 && len(f.starting) == 0 && len(f.self.Addresses) == 0
	empty = empty && len(f.postStops) == 0 && !f.stops.matterToNextDaemon()
	f.mu.Unlock()
	closed := make(chan struct{})
	go func() {
		defer close(closed)
		if written != nil && !written.Wait(closeTimeout) {
			return
		}
		f.file.Close()
		if empty {
			// A failure is harmless, because the file lists no live process.
			os.Remove(f.path)
		}
	}()
	select {
	case <-closed:
	case <-time.After(closeTimeout):
	}
}

// Retry rewrites the file if the last write failed.
func (f *File) Retry() {
	if f == nil {
		return
	}
	f.mu.Lock()
	if !f.hasFailed {
		f.mu.Unlock()
		return
	}
	f.startWriter()
	f.unlockAndAwait()
}
