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

// disk has what lasts longer than the daemon.
type disk struct {
	dir  string // of the state folder, a real one
	full atomic.Bool
	lost atomic.Bool // the daemon has gone while it was full

	mu      sync.Mutex
	records map[int]*record // of children, by pid
}

type record struct {
	leftover.Child
	proc  *proc
	ended bool
}

// stateDir returns a new folder, in memory if there is such a file system.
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

// stateFiles are those of the state folder that matter here.
var stateFiles = []string{"wishes.json", "jobs.json"}

// setFull has the disk take no state, or again.
func (d *disk) setFull(on bool) {
	d.full.Store(on)
	for _, name := range stateFiles {
		temp := filepath.Join(d.dir, name+".tmp") // which cannot be written while it is a folder with something in it
		if on {
			_ = os.MkdirAll(filepath.Join(temp, "full"), 0o700)
		} else {
			_ = os.RemoveAll(temp)
		}
	}
}

// memory is how an image keeps state, as package daemon does. One that was killed writes nothing any more.
type memory struct{ *image }

func (m memory) keep(name string, from any) {
	if m.ctx.Err() == nil {
		m.state.Keep(name, from)
	}
}

// Load implements supervisor.Memory.
func (m memory) Load() (w supervisor.Wishes) {
	_ = m.state.Load("wishes.json", &w) // without a file there are none
	return w
}

// Save implements supervisor.Memory.
func (m memory) Save(w supervisor.Wishes) { m.keep("wishes.json", w) }

// LoadJobs implements supervisor.JobMemory.
func (m memory) LoadJobs() (j supervisor.Jobs) {
	_ = m.state.Load("jobs.json", &j)
	return j
}

// SaveJobs implements supervisor.JobMemory.
func (m memory) SaveJobs(j supervisor.Jobs) { m.keep("jobs.json", j) }

// began writes a child down for the next daemon, as leftover.File does.
func (d *disk) began(p *proc, c leftover.Child) {
	d.mu.Lock()
	defer d.mu.Unlock()
	c.PID = p.pid
	d.records[p.pid] = &record{Child: c, proc: p}
}

// ended tells that it has ended. If the rest of its process group is to be stopped too, gone follows.
func (d *disk) ended(p *proc) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if r := d.records[p.pid]; r != nil && r.Stop.KillAsGroup && len(p.host.group(p)) > 0 {
		r.ended = true
	} else {
		delete(d.records, p.pid)
	}
}

func (d *disk) gone(pid int) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if r := d.records[pid]; r != nil && r.ended {
		delete(d.records, pid)
	}
}

// left returns what a daemon that was killed has left running.
func (n *node) left() (all []leftover.Child) {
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

// ticks is the time since the boot as package leftover has it, which knows nothing of the time of the story.
func ticks() uint64 {
	var t unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_BOOTTIME, &t)
	return uint64(t.Nano()) / 1e7
}

// activity has the activity log of an image in the transcript.
type activity struct{ *image }

func (a activity) Enabled(_ context.Context, level slog.Level) bool {
	return (!a.node.quiet && level >= slog.LevelInfo || level >= slog.LevelError) && a.ctx.Err() == nil
}

func (a activity) Handle(_ context.Context, r slog.Record) error {
	text := r.Message
	r.Attrs(func(at slog.Attr) bool { text += " " + at.String(); return true })
	a.node.tell("daemon", "%s", text)
	if strings.HasPrefix(text, "panic") {
		a.node.violate("the daemon logs a %s", text)
	}
	return nil
}

func (a activity) WithAttrs([]slog.Attr) slog.Handler { return a }
func (a activity) WithGroup(string) slog.Handler      { return a }

// nowhere takes what is written there.
type nowhere struct{}

func (nowhere) Write(data []byte) (int, error) { return len(data), nil }
