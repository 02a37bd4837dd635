package child

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/cgroup"
	"github.com/supvisors/supvisors/internal/supervisor/leftover"
)

// With kill_tree, a process counts as exited only when all its descendants have exited. If the child has a
// cgroup, the cgroup lists all descendants. Otherwise they are searched among the orphans that the daemon has
// inherited.

// treeTimeout is how long descendants may take to exit after SIGKILL. After that, the process counts as exited
// anyway.
const treeTimeout = 10 * time.Second

// treeKiller is implemented by a Child that can find and kill its descendants.
type treeKiller interface {
	// recordDescendants lists the child's descendants before the stop signal. Some of them can be identified
	// only while their parents are alive, and a cgroup omits an exiting process that still holds its ports.
	recordDescendants()
	// killTree kills all descendants and calls gone once when they have exited. It does not block.
	killTree(group, name string, gone func())
	// removeCgroup removes the cgroup of the child, unless it still contains processes.
	removeCgroup()
}

// killTreeAndReportExit reports the exit of the process. With kill_tree, it first kills all descendants.
func (a *Actor) killTreeAndReportExit(status syscall.WaitStatus) {
	spec := a.machine.Spec()
	c, ok := a.session.child.(treeKiller)
	if !ok || !a.killsTree() {
		a.reportExit(status)
		return
	}
	rest := &survivors{leader: a.machine.PID(), gone: make(chan struct{}), status: status, stopping: true, tree: true}
	a.survivors = rest
	c.killTree(spec.Group, spec.Name, func() {
		close(rest.gone)
		a.mailbox.post(func() error {
			if a.survivors == rest {
				a.survivors = nil
				a.reportExit(rest.status)
			}
			return nil
		})
	})
}

// recordDescendants lists the descendants of the child just before it is stopped, if they must end with it.
func (a *Actor) recordDescendants() {
	if c, ok := a.session.child.(treeKiller); ok && (a.killsTree() || a.stopsTree(a.session, a.machine.PID())) {
		c.recordDescendants()
	}
}

// tree tracks the descendants of an exited child while they are being stopped or killed.
type tree struct {
	system     *System
	name       string
	kin        leftover.Lineage
	cgroup     string
	isFinished atomic.Bool
	timer      *time.Timer
	gone       func()
}

// recordDescendants implements treeKiller.
func (c *osChild) recordDescendants() { c.descendants = leftover.DescendantsOf(c.pid) }

// newTree returns the tree of the child, whose process has the given group and name.
func (c *osChild) newTree(group, name string) *tree {
	t := &tree{
		system: c.system,
		name:   name,
		cgroup: c.cgroup,
		kin:    leftover.Lineage{Group: group, Name: name, Leader: c.pid, Parent: c.parent, Seen: c.descendants},
	}
	t.kin.Marker = c.marker
	t.kin.Scanner = &c.system.scanner
	return t
}

// killTree implements treeKiller.
func (c *osChild) killTree(group, name string, gone func()) {
	t := c.newTree(group, name)
	t.gone = gone
	t.startKilling()
}

// startKilling kills the descendants in the background, and gives up after treeTimeout.
func (t *tree) startKilling() {
	t.timer = time.AfterFunc(treeTimeout, func() {
		t.system.reaper.logger.Warn(fmt.Sprintf("descendants of '%s' are still running after SIGKILL", t.name))
		t.finish()
	})
	t.system.Go(func() { t.kill(nil) })
}

// finish reports that the descendants are gone. Further calls do nothing.
func (t *tree) finish() {
	wasFinished := t.isFinished.Swap(true)
	if !wasFinished {
		t.system.records.Gone(t.kin.Leader)
		t.gone()
	}
}

// kill sends SIGKILL to all descendants. It repeats until none remain, because a process may fork before it
// dies. killed lists the processes of the previous round, which may be unrecognizable while they exit.
func (t *tree) kill(killed []leftover.Process) {
	// After the timeout, any descendants found could belong to a new start of the process.
	if t.isFinished.Load() {
		return
	}
	if t.cgroup != "" {
		killed = append(killed, listCgroup(t.cgroup)...)
		// Old kernels lack cgroup.kill. The loop below then kills the processes one by one.
		_ = cgroup.Kill(t.cgroup)
	}
	rest := t.findRemaining(killed...)
	if len(rest) == 0 {
		t.timer.Stop()
		t.finish()
		return
	}
	for _, p := range rest {
		l := &foreignProcess{pid: p.PID, started: p.Started, fd: -1}
		if fd, err := unix.PidfdOpen(p.PID, 0); err == nil {
			l.fd = fd
			defer unix.Close(fd)
		}
		_ = l.kill(syscall.SIGKILL, false) // An error means that the process has just exited.
	}
	t.system.watchForeign(rest[0].PID, rest[0].Started, func(syscall.WaitStatus) { t.kill(rest) })
}

// findRemaining returns the living descendants, including those among known.
func (t *tree) findRemaining(known ...leftover.Process) []leftover.Process {
	kin := t.kin
	kin.Seen = slices.Concat(kin.Seen, known)
	all := kin.Descendants(t.system.reaper)
	for _, p := range listCgroup(t.cgroup) {
		if !slices.Contains(all, p) {
			all = append(all, p)
		}
	}
	return all
}

func listCgroup(dir string) (all []leftover.Process) {
	if dir != "" {
		for _, pid := range cgroup.Processes(dir) {
			if p, _, lives := leftover.Lookup(pid); lives {
				all = append(all, p)
			}
		}
	}
	return all
}

// removeCgroup implements treeKiller.
func (c *osChild) removeCgroup() {
	if c.cgroup != "" {
		cgroup.Remove(c.cgroup)
	}
}

// makeCgroup creates the cgroup for a command that needs one. Limits that the system cannot enforce are
// skipped, with one warning in the log.
func (s *System) makeCgroup(cmd *Command) (err error) {
	if cmd.Owner == "" || cmd.Cgroup == (process.Cgroup{}) && !cmd.KillTree {
		return nil
	}
	limits, unenforced := s.cgroups.SplitLimits(cmd.Cgroup)
	cmd.watchesMemoryMax = limits.MemoryMax != cmd.Cgroup.MemoryMax
	var reasons []string
	for _, u := range unenforced {
		reasons = append(reasons, strings.Join(u.Options, " and ")+": "+u.Reason.Error())
	}
	if len(reasons) > 0 {
		s.warnOfLimits(strings.Join(reasons, "; and none for "))
	}
	if limits == (process.Cgroup{}) && !cmd.KillTree {
		return nil
	}
	var reason *cgroup.Unavailable
	cmd.cgroup, err = s.cgroups.Make(cmd.Owner, limits)
	if errors.As(err, &reason) && limits != (process.Cgroup{}) {
		cmd.watchesMemoryMax = cmd.Cgroup.MemoryMax > 0
		s.warnOfLimits("memory_max, memory_high, cpu_max and pids_max: " + reason.Error())
		if cmd.KillTree {
			cmd.cgroup, err = s.cgroups.Make(cmd.Owner, process.Cgroup{})
		}
	}
	if err == nil || errors.As(err, &reason) {
		return nil
	}
	return &SpawnError{Text: err.Error()}
}

// warnOfLimits logs only the first warning about unenforced limits. The doctor command reports them for every
// program.
func (s *System) warnOfLimits(text string) {
	s.limitWarning.Do(func() { s.reaper.logger.Warn("programs have no cgroup for " + text) })
}

// watchesMemoryMax returns process.Info.WatchesMemoryMax. A job with parallel runs cannot have memory_restart.
func (a *Actor) watchesMemoryMax() bool {
	if a.session == nil || a.machine.Spec().Overlap == process.OverlapAllow {
		return false
	}
	c, isReal := a.session.child.(*osChild)
	return isReal && c.watchesMemoryMax
}

// trackTree makes the descendants of a command recognizable by a marker and, if none may outlive it, by a cgroup. Each
// is omitted if the system refuses it, because most descendants can be found without them.
func (s *System) trackTree(ctx context.Context, cmd *Command) {
	if cmd.cgroup == "" && cmd.Owner != "" && !cmd.mayDetach {
		if dir, err := s.cgroups.Make(cmd.Owner, process.Cgroup{}); err == nil {
			cmd.cgroup = dir
			cmd.startsInCgroup = CheckFeature(ctx, s, Clone3) == nil
		}
	}
	if CheckFeature(ctx, s, Memfd) == nil {
		cmd.marker = rand.Text()
	}
}
