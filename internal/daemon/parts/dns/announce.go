package dns

import (
	"context"
	"slices"
	"sync"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/event"
)

// announcer announces this node's floating IP addresses on the network whenever clients may have associated
// them with another host.
type announcer struct {
	deps *Deps
	// needed is closed when the first program with a floating address is seen. It is nil without a cluster.
	needed chan struct{}
}

func (a *announcer) open(deps *Deps) {
	if deps.Cluster == nil {
		return
	}
	a.deps = deps
	a.needed = make(chan struct{})
	activate := sync.OnceFunc(func() { close(a.needed) })
	deps.OnChange(func(ev event.Event) {
		if changed, ok := ev.(event.StateChanged); ok && changed.Spec.Addresses != nil {
			activate()
		}
	})
	hasAddress := func(p supervisor.Process) bool { return p.Spec.Addresses != nil }
	if slices.ContainsFunc(deps.Supervisor.Processes(), hasAddress) {
		activate()
	}
}

// run watches the cluster until ctx ends, and announces the addresses after each network partition.
func (a *announcer) run(ctx context.Context) {
	select {
	case <-a.needed:
	case <-ctx.Done():
		return
	}
	watch := a.deps.Cluster.Watch(1)
	defer watch.Close()
	var read uint64
	for {
		select {
		case view := <-watch.C:
			if slices.ContainsFunc(view.UnreadFacts(&read),
				func(f cluster.Fact) bool { return endsPartition(view, f) }) {
				a.deps.Supervisor.AnnounceAddresses()
			}
		case <-ctx.Done():
			return
		}
	}
}

// endsPartition reports whether a peer has come back, or has stopped its copy of a process that also runs on
// this node.
func endsPartition(v *cluster.View, f cluster.Fact) bool {
	if f.Node.Identifier == v.Self.Identifier {
		return false
	}
	if f.Kind == cluster.ParticipationChanged {
		return f.State == cluster.InstanceRunning
	}
	if f.Kind != cluster.ProcessChanged || f.Was == nil || f.Was.State.IsStopped() {
		return false
	}
	p := v.Process(f.Process)
	return (f.Is == nil || f.Is.State.IsStopped()) && p != nil && slices.Contains(p.Running, v.Self.Identifier)
}
