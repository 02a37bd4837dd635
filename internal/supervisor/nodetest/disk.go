package nodetest

import (
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/leftover"
)

// disk holds the simulated state that survives a daemon restart.
type disk struct {
	dir  string // dir is a real directory that serves as the state folder.
	full atomic.Bool
	lost atomic.Bool // lost is true if the daemon exited while the disk was full.

	mu      sync.Mutex
	records map[int]*record // records holds the recorded children by pid.
}

type record struct {
	leftover.Child
	proc  *proc
	ended bool
}

// stateDir creates a temporary directory, in /dev/shm if possible.
func stateDir() string {
	dir, err := os.MkdirTemp("/dev/shm", "nodetest")
	if err != nil {
		dir, err = os.MkdirTemp("", "nodetest")
	}
	if err != nil {
		panic(err)
	}
	return dir
}

// stateFiles lists the files in the state folder that the simulation uses.
var stateFiles = []string{"wishes.json", "jobs.json"}

// setFull makes writes of state files fail or succeed again.
func (d *disk) setFull(on bool) {
	d.full.Store(on)
	for _, name := range stateFiles {
		// A non-empty directory at the path of the temporary file makes the write fail.
		temp := filepath.Join(d.dir, name+".tmp")
		if on {
			_ = os.MkdirAll(filepath.Join(temp, "full"), 0o700)
		} else {
			_ = os.RemoveAll(temp)
		}
	}
}

// stateStore persists state for one generation, as package daemon does. A killed generation writes nothing.
type stateStore struct{ *generation }

func (m stateStore) keep(name string, from any) {
	if m.ctx.Err() == nil {
		m.state.Keep(name, from)
	}
}

// Load implements supervisor.DesiredStore.
func (m stateStore) Load() (w supervisor.DesiredState) {
	_ = m.state.Load("wishes.json", &w) // A missing file means an empty state.
	return w
}

// Save implements supervisor.DesiredStore.
func (m stateStore) Save(w supervisor.DesiredState) { m.keep("wishes.json", w) }

// LoadJobs implements supervisor.JobStore.
func (m stateStore) LoadJobs() (j supervisor.Jobs) {
	_ = m.state.Load("jobs.json", &j)
	return j
}

// SaveJobs implements supervisor.JobStore.
func (m stateStore) SaveJobs(j supervisor.Jobs) { m.keep("jobs.json", j) }

// recordStart records a child for the next daemon, as leftover.File does.
func (d *disk) recordStart(p *proc, c leftover.Child) {
	d.mu.Lock()
	defer d.mu.Unlock()
	c.PID = p.pid
	d.records[p.pid] = &record{Child: c, proc: p}
}

// recordExit records that a child has exited. If the rest of its process group still has to be stopped, the
// record stays until recordGroupExit.
func (d *disk) recordExit(p *proc) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if r := d.records[p.pid]; r != nil && r.Stop.KillAsGroup && len(p.host.group(p)) > 0 {
		r.ended = true
	} else {
		delete(d.records, p.pid)
	}
}

func (d *disk) recordGroupExit(pid int) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if r := d.records[pid]; r != nil && r.ended {
		delete(d.records, pid)
	}
}

// leftovers returns the children that a killed daemon has left running.
func (n *node) leftovers() (all []leftover.Child) {
	n.disk.mu.Lock()
	defer n.disk.mu.Unlock()
	for pid, r := range n.disk.records {
		c := r.Child
		c.Started = ticks() - uint64(time.Since(r.proc.born)/(10*time.Millisecond))
		if n.find(pid) == nil {
			c.Ended = ticks()
			if !c.Stop.KillAsGroup || len(n.group(r.proc)) == 0 {
				delete(n.disk.records, pid)
				continue
			}
			r.ended = true
		}
		all = append(all, c)
	}
	slices.SortFunc(all, func(a, b leftover.Child) int { return a.PID - b.PID })
	return all
}

// ticks returns the real time since boot in clock ticks. Package leftover uses that clock rather than virtual
// time.
func ticks() uint64 {
	var t unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_BOOTTIME, &t)
	return uint64(t.Nano()) / 1e7
}

// activity is a slog.Handler that copies a generation's activity log to the transcript.
type activity struct{ *generation }

func (a activity) Enabled(_ context.Context, level slog.Level) bool {
	return (!a.node.quiet && level >= slog.LevelInfo || level >= slog.LevelError) && a.ctx.Err() == nil
}

func (a activity) Handle(_ context.Context, r slog.Record) error {
	text := r.Message
	r.Attrs(func(at slog.Attr) bool { text += " " + at.String(); return true })
	a.node.logf("daemon", "%s", text)
	if strings.HasPrefix(text, "panic") {
		a.node.violate("the daemon logs a %s", text)
	}
	return nil
}

func (a activity) WithAttrs([]slog.Attr) slog.Handler { return a }
func (a activity) WithGroup(string) slog.Handler      { return a }

// discardWriter is an io.Writer that discards all data.
type discardWriter struct{}

func (discardWriter) Write(data []byte) (int, error) { return len(data), nil }
