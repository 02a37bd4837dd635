package child

import (
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/cgroup"
	"github.com/supvisors/supvisors/internal/supervisor/leftover"
)

// With kill_tree a process has ended when nothing lives that descends from it. Its cgroup knows all of them, whatever they have done; where there is none, they
// are looked for among the orphans that the daemon has taken in.

// treeTime is how long descendants that got SIGKILL may take to be gone before the process counts as ended without them.
const treeTime = 10 * time.Second

// treeEnder is a Child that may leave descendants behind.
type treeEnder interface {
	// seeTree looks who descends from the child, before that is told to end: where there is no cgroup, some are known by their parents alone.
	seeTree()
	// endTree kills them and calls gone once, when none is left. It does not wait.
	endTree(group, name string, gone func())
	// leaveCgroup removes the cgroup of the child, unless somebody lives in it.
	leaveCgroup()
}

// endTree tells the end of the process; with kill_tree, that of its descendants comes first.
func (a *Actor) endTree(status syscall.WaitStatus) {
	spec := a.machine.Spec()
	c, ok := a.session.child.(treeEnder)
	if !ok || !a.killsTree() {
		a.ended(status)
		return
	}
	rest := &survivors{leader: a.machine.PID(), gone: make(chan struct{}), status: status, stopping: true, tree: true}
	a.rest = rest
	c.endTree(spec.Group, spec.Name, func() {
		close(rest.gone)
		a.mailbox.post(func() error {
			if a.rest == rest {
				a.rest = nil
				a.ended(rest.status)
			}
			return nil
		})
	})
}

// seeTree is called when the process is about to be stopped.
func (a *Actor) seeTree() {
	if c, ok := a.session.child.(treeEnder); ok && a.killsTree() {
		c.seeTree()
	}
}

// tree is what a child has left behind while it is being killed.
type tree struct {
	system *System
	kin    leftover.Kin
	cgroup string
	over   atomic.Bool
	timer  *time.Timer
	gone   func()
}

// seeTree implements treeEnder.
func (c *osChild) seeTree() {
	if c.cgroup == "" {
		c.seen = leftover.Below(c.pid)
	}
}

// endTree implements treeEnder.
func (c *osChild) endTree(group, name string, gone func()) {
	t := &tree{
		system: c.system,
		cgroup: c.cgroup,
		kin:    leftover.Kin{Group: group, Name: name, Leader: c.pid, Parent: c.parent, Seen: c.seen},
	}
	t.kin.Marker = c.marker
	t.gone = sync.OnceFunc(func() {
		t.over.Store(true)
		c.system.records.Gone(c.pid)
		gone()
	})
	t.timer = time.AfterFunc(treeTime, func() {
		c.system.reaper.logger.Warn(fmt.Sprintf("descendants of '%s' do not end by SIGKILL", name))
		t.gone()
	})
	c.system.Go(t.kill)
}

// kill goes round until nobody is left: who is being killed may still fork.
func (t *tree) kill() {
	if t.over.Load() { // a new start may have descendants of its own
		return
	}
	if t.cgroup != "" {
		_ = cgroup.Kill(t.cgroup) // an old kernel has them killed one by one
	}
	rest := t.rest()
	if len(rest) == 0 {
		t.timer.Stop()
		t.gone()
		return
	}
	for _, p := range rest {
		l := &left{pid: p.PID, started: p.Started, fd: -1}
		if fd, err := unix.PidfdOpen(p.PID, 0); err == nil {
			l.fd = fd
			defer unix.Close(fd)
		}
		_ = l.kill(syscall.SIGKILL, false) // an error means that it has just ended
	}
	t.system.watchLeft(rest[0].PID, rest[0].Started, func(syscall.WaitStatus) { t.kill() })
}

func (t *tree) rest() []leftover.Process {
	all := t.kin.Descendants(t.system.reaper.has)
	if t.cgroup != "" {
		for _, pid := range cgroup.Processes(t.cgroup) {
			if p, _, lives := leftover.Look(pid); lives {
				all = append(all, p)
			}
		}
	}
	return all
}

// leaveCgroup implements treeEnder.
func (c *osChild) leaveCgroup() {
	if c.cgroup != "" {
		cgroup.Remove(c.cgroup)
	}
}

// makeCgroup makes the cgroup that a command is to have. The command runs without the limits that the system
// cannot enforce, and the log says so once.
func (s *System) makeCgroup(cmd *Command) (err error) {
	if cmd.Owner == "" || cmd.Cgroup == (process.Cgroup{}) && !cmd.KillTree {
		return nil
	}
	limits, unenforced := s.cgroups.SplitLimits(cmd.Cgroup)
	var reasons []string
	for _, u := range unenforced {
		reasons = append(reasons, strings.Join(u.Options, " and ")+": "+u.Reason.Error())
	}
	if len(reasons) > 0 {
		s.warnOfLimits(strings.Join(reasons, "; and without "))
	}
	if limits == (process.Cgroup{}) && !cmd.KillTree {
		return nil
	}
	var why *cgroup.Unavailable
	cmd.cgroup, err = s.cgroups.Make(cmd.Owner, limits)
	if errors.As(err, &why) && limits != (process.Cgroup{}) {
		s.warnOfLimits("memory_max, memory_high, cpu_max and pids_max, which need a cgroup: " + why.Error())
		if cmd.KillTree {
			cmd.cgroup, err = s.cgroups.Make(cmd.Owner, process.Cgroup{})
		}
	}
	if err == nil || errors.As(err, &why) {
		return nil
	}
	return &SpawnError{Text: err.Error()}
}

// warnOfLimits logs the first limits that a program does not get. The command doctor reports those of every program.
func (s *System) warnOfLimits(text string) {
	s.alone.Do(func() { s.reaper.logger.Warn("programs run without " + text) })
}
