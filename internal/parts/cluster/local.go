package cluster

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/node"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/process/needs"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/event"
)

// startTimeout bounds a start that the cluster ordered: the actor of a process answers at once.
const startTimeout = 10 * time.Second

// localNode connects the process manager of this node with its cluster side, both ways.
type localNode struct {
	base *base.Base
	node atomic.Pointer[node.Node] // nil before attach and after detach
}

// attach lets the cluster know of changes from now on. What changed before is in the Node already.
func (l *localNode) attach(n *node.Node) { l.node.Store(n) }

// detach ends what the cluster hears of the processes.
func (l *localNode) detach() { l.node.Store(nil) }

// heard passes on what concerns the cluster of what happens on this node.
func (l *localNode) heard(ev event.Event) {
	n := l.node.Load()
	if n == nil {
		return
	}
	switch ev := ev.(type) {
	case event.StateChanged:
		n.Changed(node.LocalProcess{Info: ev.Info, Spec: ev.Spec})
	case event.HealthChanged:
		n.Changed(node.LocalProcess{Info: ev.Info, Spec: ev.Spec})
	case event.RunChanged:
		n.Changed(node.LocalProcess{Info: ev.Info, Spec: ev.Spec})
	case event.ProcessAdded:
		n.Changed(node.LocalProcess{Info: ev.Info, Spec: ev.Spec})
	case event.ProcessEnabled:
		n.Changed(node.LocalProcess{Info: ev.Info, Spec: ev.Spec})
	case event.ProcessDisabled:
		n.Changed(node.LocalProcess{Info: ev.Info, Spec: ev.Spec})
	case event.ProcessRemoved:
		n.Removed(ev.Info.Namespec())
	case event.GroupAdded:
		if g, err := l.base.Supervisor.Group(ev.Group); err == nil {
			for _, p := range g.Processes {
				n.Changed(node.LocalProcess(p))
			}
		}
	case event.GroupRemoved:
		for _, ns := range n.LocalGroup(ev.Group) {
			n.Removed(ns)
		}
	}
}

// waits passes on what a process waits for.
func (l *localNode) waits(info process.Info, spec *process.Spec) {
	if n := l.node.Load(); n != nil {
		n.Changed(node.LocalProcess{Info: info, Spec: spec})
	}
}

// Status implements supervisor.Elsewhere.
func (l *localNode) Status(ns process.Namespec) (needs.Status, bool) {
	n := l.node.Load()
	if n == nil {
		return needs.Status{}, false
	}
	app := n.View().Application(ns.Group)
	if app == nil {
		return needs.Status{}, false
	}
	p := app.Process(ns.Process)
	if p == nil || len(p.Infos) < 2 {
		return needs.Status{}, false
	}
	return p.Status(), true
}

// Add implements supervisor.Elsewhere.
func (l *localNode) Add(missing *needs.Missing, need process.Need) bool {
	n := l.node.Load()
	return n != nil && n.View().AddMissing(missing, need)
}

// Managed implements supervisor.Elsewhere.
func (l *localNode) Managed(group string) bool {
	n := l.node.Load()
	if n == nil {
		return false
	}
	app := n.View().Application(group)
	return app != nil && app.Rules.Managed
}

// Sequence implements supervisor.Elsewhere.
func (l *localNode) Sequence(ns process.Namespec) int {
	if n := l.node.Load(); n != nil {
		if p := n.View().Process(ns); p != nil {
			return p.Rules.StartSequence
		}
	}
	return 0
}

// follow has processes look at the cluster again that wait for others, whenever it has changed.
func (l *localNode) follow(ctx context.Context, n *node.Node) {
	select {
	case <-l.base.Supervisor.HasNeeds():
	case <-ctx.Done():
		return
	}
	views := n.Watch(1)
	defer views.Close()
	for {
		select {
		case <-views.C:
			l.base.Supervisor.CheckNeeds()
		case <-ctx.Done():
			return
		}
	}
}

// All implements node.Local.
func (l *localNode) All() []node.LocalProcess {
	var all []node.LocalProcess
	for _, p := range l.base.Supervisor.Processes() {
		all = append(all, node.LocalProcess(p))
	}
	return all
}

// Start implements node.Local.
func (l *localNode) Start(ctx context.Context, ns process.Namespec, extraArgs string) error {
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	select {
	case <-l.base.CaughtUp:
	case <-ctx.Done():
		return errors.New("the node still fetches a set or a release that it has missed")
	}
	return l.base.Supervisor.StartProcessArgs(supervisor.ForCluster(ctx), ns, l.trustedArgs(ctx, ns, extraArgs), false)
}

// Stop implements node.Local.
func (l *localNode) Stop(ctx context.Context, ns process.Namespec) error {
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	err := l.base.Supervisor.StopProcess(supervisor.ForCluster(ctx), ns, false)
	if !errors.Is(err, process.ErrNotRunning) {
		return err
	}
	if p, _ := l.base.Supervisor.Process(ns); p.Info.State == process.Stopping {
		return nil // it was stopping already, and now stays down
	}
	return err
}

// UseArgs implements node.Local.
func (l *localNode) UseArgs(ns process.Namespec, extraArgs string) {
	if l.base.Gate.DistrustsPeers() {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), startTimeout)
	defer cancel()
	// an error means that the process is gone
	_ = l.base.Supervisor.SetExtraArgs(ctx, ns, extraArgs)
}

// DisableAutorestart implements node.Local.
func (l *localNode) DisableAutorestart(ns process.Namespec) {
	ctx, cancel := context.WithTimeout(context.Background(), startTimeout)
	defer cancel()
	// an error means that the process is gone
	_ = l.base.Supervisor.DisableAutorestart(ctx, ns)
}

// EnableAutorestart implements node.Local.
func (l *localNode) EnableAutorestart(ns process.Namespec) {
	ctx, cancel := context.WithTimeout(context.Background(), startTimeout)
	defer cancel()
	// an error means that the process is gone
	_ = l.base.Supervisor.EnableAutorestart(ctx, ns)
}
