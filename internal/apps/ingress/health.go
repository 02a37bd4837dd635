package ingress

import (
	"maps"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/apps/ingress/route"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/lib/timespec"
	"github.com/supvisors/supvisors/internal/process"
)

// cutGrace is how long a peer must report a program that the local node cannot reach before the local node assumes a
// cut link. The delay is needed because the nodes notice the loss of a host at different times. That loss must not take
// any remaining node out of a load balancer.
const cutGrace = 3 * time.Second

// health decides for which names the health address returns 503: those of programs that other nodes serve and the local
// node cannot reach. A program that is down everywhere does not count, because no other node would do better. The zero
// value is ready to use.
type health struct {
	// reportedSince has the programs that only peers reach, with the time at which that began.
	reportedSince map[process.Namespec]time.Time
	// nextVerdict is the next end of a cutGrace, or zero.
	nextVerdict time.Time
}

// update enters the verdict into the table.
func (h *health) update(table *route.Table, c clusterState, now time.Time) {
	previous := h.reportedSince
	*h = health{reportedSince: map[process.Namespec]time.Time{}}
	reached := c.reachedNicks()
	isMinority := c.isMinority()
	served, unserved := map[string]bool{}, map[string]bool{}
	for _, p := range table.Programs {
		name := process.Namespec{Group: p.App, Process: p.Name}
		switch {
		case slices.ContainsFunc(p.Replicas, func(r route.Replica) bool { return reached[r.Node] }):
			addNames(served, p)
		case isMinority, c.isReportedBehindCut(name) && h.hasOutlastedGrace(name, previous[name], now):
			addNames(unserved, p)
		}
	}
	if len(unserved) == 0 {
		return
	}
	table.UnservedNames = append(table.UnservedNames, slices.Sorted(maps.Keys(unserved))...)
	maps.DeleteFunc(served, func(name string, _ bool) bool { return unserved[name] })
	table.IsDrained = table.IsDrained || len(served) == 0
}

// hasOutlastedGrace records that peers report a program, and reports whether they have done so for cutGrace. The time
// since is zero if the reports begin now.
func (h *health) hasOutlastedGrace(name process.Namespec, since, now time.Time) bool {
	if since.IsZero() {
		since = now
	}
	h.reportedSince[name] = since
	end := since.Add(cutGrace)
	if !now.Before(end) {
		return true
	}
	h.nextVerdict = timespec.Earlier(h.nextVerdict, end)
	return false
}

func addNames(names map[string]bool, p route.Program) {
	for _, e := range p.AllEntries() {
		names[e.Name] = true
	}
}

// reachedNicks returns the nicks of the local node and of the peers that respond to it.
func (c clusterState) reachedNicks() map[string]bool {
	reached := map[string]bool{}
	for _, node := range c.Instances {
		if isResponsive(c.View, node) {
			reached[node.Nick] = true
		}
	}
	return reached
}

// isMinority reports whether the local node reaches fewer than half of the members, itself included.
func (c clusterState) isMinority() bool {
	members, reached := 0, 0
	for _, node := range c.Instances {
		if !isMember(c.View, node) {
			continue
		}
		members++
		if isResponsive(c.View, node) {
			reached++
		}
	}
	return 2*reached < members
}

// isReportedBehindCut reports whether a connected peer lists a program in its IngressReport.BehindCut.
func (c clusterState) isReportedBehindCut(name process.Namespec) bool {
	return slices.ContainsFunc(c.Instances, func(node *cluster.InstanceView) bool {
		isPeer := node != c.Self && isConnected(c.View, node)
		return isPeer && node.Ingress != nil && slices.Contains(node.Ingress.BehindCut, name)
	})
}

// programsBehindCut returns the value of IngressReport.BehindCut for the local node: the programs with a replica on a
// node that the local node reaches, and one of its other peers does not. It updates links as needed.
func (c clusterState) programsBehindCut(links *peerLinks) (names []process.Namespec) {
	programs := c.webPrograms()
	if len(programs) == 0 {
		return nil
	}
	links.update(c.View)
	isBehindCut := func(r cluster.ReplicaView) bool {
		node := c.Instance(r.Identifier)
		return node != nil && isConnected(c.View, node) && links.isLostToPeer(node)
	}
	for _, p := range programs {
		if slices.ContainsFunc(runningReplicas(p), isBehindCut) {
			names = append(names, p.Name)
		}
	}
	return names
}
