package child

import (
	"cmp"
	"context"
	"maps"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/cgroup"
	"github.com/supvisors/supvisors/internal/supervisor/leftover"
)

// maxExitedTrees is how many exited children of an app are remembered, because their descendants may still run.
const maxExitedTrees = 32

// AppProcesses knows all processes of one app on this node, whoever has started them.
type AppProcesses struct {
	system *System
	name   string
	// requestedAt is when System.App has last returned this value.
	requestedAt time.Time

	mu    sync.Mutex
	trees []appTree
	// spawning counts the calls of Spawn whose children are not in trees yet.
	spawning int
	// resumed is nil outside a pause, and is closed at its end.
	resumed chan struct{}
	// pausedAt is the beginning of the current pause, and pausedFor is the sum of the earlier ones.
	pausedAt  time.Time
	pausedFor time.Duration
}

// An appTree is a child with its descendants.
type appTree struct {
	appRole
	kin       leftover.Lineage
	cgroup    string
	hasExited *atomic.Bool
}

// An appRole says whether a child is an event listener or a one-off command. Programs and their hooks and checks have
// the zero value.
type appRole struct {
	isListener bool
	isOneOff   bool
}

// App returns the processes of an app.
func (s *System) App(name string) *AppProcesses {
	s.appsMu.Lock()
	defer s.appsMu.Unlock()
	if s.apps == nil {
		s.apps = map[string]*AppProcesses{}
	}
	if s.apps[name] == nil {
		s.apps[name] = &AppProcesses{system: s, name: name}
	}
	s.apps[name].requestedAt = time.Now()
	return s.apps[name]
}

// appGrace is how long an app stays known after a call of App, because a first deploy runs commands before the app is
// configured.
const appGrace = time.Minute

// ForgetApps drops the apps for which isGone returns true, unless they are still in use.
func (s *System) ForgetApps(isGone func(name string) bool) {
	s.appsMu.Lock()
	defer s.appsMu.Unlock()
	maps.DeleteFunc(s.apps, func(name string, p *AppProcesses) bool {
		return isGone(name) && time.Since(p.requestedAt) > appGrace && !p.HasChildren() && !p.isPaused()
	})
}

// admission returns Command.admit for a process. The event listeners of an app run on all of its nodes.
func (s *Shared) admission(spec *process.Spec) func() error {
	if s.AdmitApp == nil || !spec.IsInApp() || spec.Listener {
		return nil
	}
	return func() error { return s.AdmitApp(spec.App.Name) }
}

// spawn starts a command of the app, but not during a pause.
func (p *AppProcesses) spawn(ctx context.Context, cmd Command, sink Sink) (Child, error) {
	if err := p.outsidePause(ctx, func() { p.spawning++ }); err != nil {
		return nil, err
	}
	defer func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.spawning--
	}()
	// The spawn already counts, so HasChildren misses no command that was admitted.
	if cmd.admit != nil {
		if err := cmd.admit(); err != nil {
			return nil, &SpawnError{Text: err.Error()}
		}
	}
	c, err := p.system.spawn(ctx, cmd, sink)
	if err == nil {
		p.add(c.(*osChild), appRole{isListener: cmd.Record != nil && cmd.Record.Listener, isOneOff: cmd.isOneOff})
	}
	return c, err
}

// adopt takes over a child from before an upgrade or a crash.
func (a *Actor) adopt(saved SavedChild, sink Sink) (Child, error) {
	adopted, err := a.cfg.Spawner.Adopt(saved, sink)
	c, isReal := adopted.(*osChild)
	if app := a.appProcesses(); app != nil && isReal {
		tree := app.add(c, appRole{isListener: a.cfg.Spec.Listener})
		if c.foreign != nil || c.pid == 0 {
			tree.resumeLeftover(c.system)
		}
	}
	return adopted, err
}

// appProcesses returns nil outside an app, and without real children.
func (a *Actor) appProcesses() *AppProcesses {
	name := cmp.Or(a.cfg.Spec.App.Name, a.cfg.OrphanOf)
	if system, isReal := a.cfg.Spawner.(*System); isReal && name != "" {
		return system.App(name)
	}
	return nil
}

func (p *AppProcesses) add(c *osChild, role appRole) appTree {
	c.app = p
	c.recordOutputPipes()
	tree := appTree{
		kin:       leftover.Lineage{Leader: c.pid, Parent: c.parent, Marker: c.marker, Pipes: c.outputPipes},
		cgroup:    c.cgroup,
		appRole:   role,
		hasExited: &c.hasExited,
	}
	if leader, _, lives := leftover.Lookup(c.pid); lives {
		tree.kin.Seen = []leftover.Process{leader}
	} else {
		c.hasExited.Store(true)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	trees, exited := []appTree{tree}, 0
	for _, t := range p.trees {
		switch {
		case !t.hasExited.Load():
			trees = append(trees, t)
		case exited < maxExitedTrees && (t.cgroup != "" || t.kin.Marker != ""):
			trees = append(trees, t)
			exited++
		}
	}
	p.trees = trees
	return tree
}

// list returns a copy of the trees, and whether a child is about to join them.
func (p *AppProcesses) list() (trees []appTree, isSpawning bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.trees), p.spawning > 0
}

// HasChildren reports whether a command of the app runs or is being started. It ignores event listeners.
func (p *AppProcesses) HasChildren() bool {
	trees, isSpawning := p.list()
	return isSpawning || slices.ContainsFunc(trees, func(t appTree) bool { return !t.isListener && !t.hasExited.Load() })
}

// Find returns the processes of the app with all descendants, except for event listeners. It scans all processes of
// the system.
func (p *AppProcesses) Find() []leftover.Process {
	trees, _ := p.list()
	return p.find(slices.DeleteFunc(trees, func(t appTree) bool { return t.isListener }))
}

// FindPrograms is like Find, but omits one-off commands such as prepare and run.
func (p *AppProcesses) FindPrograms() []leftover.Process {
	trees, _ := p.list()
	return p.find(slices.DeleteFunc(trees, func(t appTree) bool { return t.isListener || t.isOneOff }))
}

func (p *AppProcesses) find(trees []appTree) []leftover.Process {
	// The descendants of commands that are no longer in trees are recognized by their environment variables.
	lineages := []leftover.Lineage{{Group: p.name, Leader: noLeader, Parent: os.Getpid()}}
	for _, t := range trees {
		kin := t.kin
		kin.Seen = slices.Concat(kin.Seen, listCgroup(t.cgroup))
		if t.hasExited.Load() {
			kin.Leader = noLeader // The pid may have been reused.
		}
		lineages = append(lineages, kin)
	}
	return p.system.scanner.Descendants(lineages, p.system.reaper.IsTracked)
}

// noLeader is a value for Lineage.Leader that matches no process group.
const noLeader = -1

// resumeLeftover ends a pause whose guard was killed together with its daemon.
func (t appTree) resumeLeftover(s *System) {
	if t.cgroup != "" {
		cgroup.Thaw(t.cgroup)
	}
	if leftover.Stopped(t.kin.Leader) {
		for _, p := range slices.Backward(t.kin.Descendants(s.reaper)) {
			p.Signal(syscall.SIGCONT)
		}
	}
}
