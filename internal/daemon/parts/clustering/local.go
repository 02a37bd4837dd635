package clustering

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/node"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/configfiles"
	"github.com/supvisors/supvisors/internal/intent"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/process/dependency"
	"github.com/supvisors/supvisors/internal/supervisor/event"
	"github.com/supvisors/supvisors/rules"
)

// startTimeout limits a request from the cluster to the local process manager, which normally responds at once.
const startTimeout = 10 * time.Second

// localNode is the adapter between the local process manager and the cluster node. Calls go in both directions.
type localNode struct {
	deps *resources
	node atomic.Pointer[node.Node] // nil before attach and after detach
	// managedByPeers has the names of the local groups that the peers manage as its keys. It counts only while this node
	// lacks valid rules.
	managedByPeers sync.Map
}

// attach starts to forward process changes to n. The node has already read the earlier state.
func (l *localNode) attach(n *node.Node) { l.node.Store(n) }

// detach stops forwarding process changes to the cluster node.
func (l *localNode) detach() { l.node.Store(nil) }

// forwardEvent passes a change of a local process or group to the cluster node.
func (l *localNode) forwardEvent(ev event.Event) {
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
		if g, err := l.deps.Supervisor.Group(ev.Group); err == nil {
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

// forwardWait notifies the cluster node that the dependency that a process waits for has changed.
func (l *localNode) forwardWait(info process.Info, spec *process.Spec) {
	if n := l.node.Load(); n != nil {
		n.Changed(node.LocalProcess{Info: info, Spec: spec})
	}
}

// Status implements supervisor.RemoteStates.
func (l *localNode) Status(ns process.Namespec) (dependency.Status, bool) {
	n := l.node.Load()
	if n == nil {
		return dependency.Status{}, false
	}
	view := n.View()
	p := view.Process(ns)
	if p == nil {
		return dependency.Status{}, false
	}
	status := view.DependencyStatus(p)
	status.Runs = view.RemoteRuns(p)
	// If no other node has the process, the cluster knows more than this node only about a forgotten success.
	return status, len(p.Infos) > 1 || p.State == process.Stopped && status.State == process.Exited
}

// Add implements supervisor.RemoteStates.
func (l *localNode) Add(missing *dependency.Missing, need process.Dependency) bool {
	n := l.node.Load()
	return n != nil && n.View().AddMissing(missing, need)
}

// MayRetryHere implements supervisor.RemoteStates.
func (l *localNode) MayRetryHere(ns process.Namespec) bool {
	n := l.node.Load()
	return n != nil && n.View().MayRetryHere(ns)
}

// Managed implements supervisor.RemoteStates.
func (l *localNode) Managed(group string) bool {
	return l.isManagedHere(group) || l.IsLeftToPeers(group)
}

// Autostarts implements supervisor.RemoteStates.
func (l *localNode) Autostarts(cfg *config.Config, spec *process.Spec) bool {
	return configfiles.Autostarts(cfg, l.deps.Cluster.Rules.Set(), spec) && !l.IsLeftToPeers(spec.Group)
}

// IsLeftToPeers implements supervisor.RemoteStates.
func (l *localNode) IsLeftToPeers(group string) bool {
	_, isManaged := l.managedByPeers.Load(group)
	files := l.deps.Cluster.Rules
	return isManaged && files.LacksValidRules() && !files.Set().Application(group, rules.Config).Managed
}

// isManagedHere reports whether the rules of this node manage a group.
func (l *localNode) isManagedHere(group string) bool {
	n := l.node.Load()
	if n == nil {
		return false
	}
	app := n.View().Application(group)
	return app != nil && app.Rules.Managed
}

// DesiredState implements supervisor.RemoteStates.
func (l *localNode) DesiredState(ns process.Namespec) (isKept, isStopped bool) {
	n := l.node.Load()
	if n == nil || !l.isManagedHere(ns.Group) {
		return false, false
	}
	view := n.View()
	p := view.Process(ns)
	return view.Self.Availability.IsMember(), p != nil && p.StoppedByUser
}

// Book implements supervisor.RemoteStates.
func (l *localNode) Book(ns process.Namespec) intent.Book {
	if n := l.node.Load(); n != nil {
		return n.View().Book(ns)
	}
	return nil
}

// AwaitDesiredState implements supervisor.RemoteStates.
func (l *localNode) AwaitDesiredState(ctx context.Context) {
	if n := l.node.Load(); n != nil {
		n.AwaitRecords(ctx)
	}
}

// Sequence implements supervisor.RemoteStates.
func (l *localNode) Sequence(ns process.Namespec) int {
	if n := l.node.Load(); n != nil {
		if p := n.View().Process(ns); p != nil {
			return p.Rules.StartSequence
		}
	}
	return 0
}

// Stopping implements supervisor.RemoteStates.
func (l *localNode) Stopping(cmd intent.Command, names []process.Namespec) {
	if n := l.node.Load(); n != nil {
		n.Stopping(cluster.LocalStop{Names: names, IsOfAll: cmd.IsStopOfAll(), IsForEveryCopy: cmd.IsForEveryCopy})
	}
}

// StoppingGroup implements supervisor.RemoteStates.
func (l *localNode) StoppingGroup(group string) {
	if n := l.node.Load(); n != nil {
		n.StoppingGroup(group)
	}
}

// StoppingSpreadGroup implements supervisor.RemoteStates.
func (l *localNode) StoppingSpreadGroup(group string) {
	if n := l.node.Load(); n != nil {
		n.StoppingSpreadGroup(group)
	}
}

// UpdatingGroup implements supervisor.RemoteStates.
func (l *localNode) UpdatingGroup(group string) (end func()) {
	n := l.node.Load()
	if n == nil {
		return func() {}
	}
	n.UpdatingGroup(group, false)
	return func() { n.UpdatingGroup(group, true) }
}

// watchDependencies rechecks the dependencies of waiting processes whenever the cluster view changes.
func (l *localNode) watchDependencies(ctx context.Context, n *node.Node) {
	select {
	case <-l.deps.Supervisor.DependenciesSeen():
	case <-ctx.Done():
		return
	}
	views := n.Watch(1)
	defer views.Close()
	for {
		select {
		case <-views.C:
			l.deps.Supervisor.CheckNeeds()
		case <-ctx.Done():
			return
		}
	}
}

// All implements node.Local.
func (l *localNode) All() []node.LocalProcess {
	var all []node.LocalProcess
	for _, p := range l.deps.Supervisor.Processes() {
		all = append(all, node.LocalProcess(p))
	}
	return all
}

// Start implements node.Local.
func (l *localNode) Start(ctx context.Context, ns process.Namespec, extraArgs string) error {
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	select {
	case <-l.deps.CaughtUp:
	case <-ctx.Done():
		return errors.New("the node is still fetching a set or a release that it has missed")
	}
	cmd := intent.Command{IsFromCluster: true}
	return l.deps.Supervisor.StartProcessArgs(ctx, cmd, ns, l.trustedArgs(ctx, ns, extraArgs), false)
}

// Stop implements node.Local.
func (l *localNode) Stop(ctx context.Context, ns process.Namespec) error {
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	err := l.deps.Supervisor.StopProcess(ctx, intent.Command{IsFromCluster: true}, ns, false)
	if !errors.Is(err, process.ErrNotRunning) {
		return err
	}
	if p, _ := l.deps.Supervisor.Process(ns); p.Info.State == process.Stopping {
		// The process was already stopping, and this request keeps it from being restarted.
		return nil
	}
	return err
}

// UseArgs implements node.Local.
func (l *localNode) UseArgs(ns process.Namespec, extraArgs string) {
	if l.deps.Gate.DistrustsPeers() {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), startTimeout)
	defer cancel()
	// An error means that the process has been removed.
	_ = l.deps.Supervisor.SetExtraArgs(ctx, ns, extraArgs)
}

// DisableAutorestart implements node.Local.
func (l *localNode) DisableAutorestart(ns process.Namespec) {
	ctx, cancel := context.WithTimeout(context.Background(), startTimeout)
	defer cancel()
	// An error means that the process has been removed.
	_ = l.deps.Supervisor.DisableAutorestart(ctx, ns)
}

// EnableAutorestart implements node.Local.
func (l *localNode) EnableAutorestart(ns process.Namespec) {
	ctx, cancel := context.WithTimeout(context.Background(), startTimeout)
	defer cancel()
	// An error means that the process has been removed.
	_ = l.deps.Supervisor.EnableAutorestart(ctx, ns)
}
