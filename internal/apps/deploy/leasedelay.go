package deploy

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/apps/deploy/peercall"
	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/lib/transit"
	"github.com/supvisors/supvisors/internal/process"
)

// A node that was down or cut off may have missed a set that replaced an exclusive program. The lease of the old name is
// then free, and would let the old program run beside its successor. So a program of a set gets no new lease until its
// node has caught up with that set. If the node cannot catch up, or is overdue, only the programs that may have
// been replaced keep waiting.

// onlySets is a request for the status without any app, because no app can have this name.
var onlySets = statusRequest{App: "/"}

// AwaitSameSets returns nil once this node and a peer agree on the latest roll-out of each set. It returns at once if
// this node has no set. The only error is that of ctx.
func (d *driver) AwaitSameSets(ctx context.Context, peer string) error {
	for pause := firstRetry; d.hasSets() && !d.hasSameSets(ctx, peer); pause = min(2*pause, lastRetry) {
		select {
		case <-d.snapshot().stale:
		case <-time.After(pause):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}

func (d *driver) hasSets() bool {
	for subject := range d.snapshot().Inventories {
		if subject.Kind() == rollout.Set {
			return true
		}
	}
	return len(d.deps.Supervisor.Loaded().Sets) > 0
}

// hasSameSets asks a peer for its roll-outs. The updates that peers send by themselves are no proof, because an update
// may have waited in a buffer since before the partition.
func (d *driver) hasSameSets(ctx context.Context, peer string) bool {
	ctx, cancel := transit.WithTimeout(ctx, peerTimeout)
	defer cancel()
	theirs, err := peercall.Call(ctx, d.peerClient, peer, statusPath, d.localStatus, onlySets)
	now := d.snapshot()
	return err == nil && (slices.Contains(now.foreignNodes, peer) || rollout.AgreeOnSets(now.Rollouts, theirs.Rollouts))
}

// CheckLease returns what a process must wait for before it requests a new lease, or why it must not start. It returns
// the zero value if the process may request the lease. It does not block.
//
// hasNews is true if AwaitSameSets has succeeded for a majority of the voters since this node was last down or cut off.
// isOverdue is true if the process should wait no longer. owners has the node of each lease in the cluster.
func (d *driver) CheckLease(
	spec *process.Spec, hasNews, isOverdue bool, owners map[process.Namespec]string,
) process.LeaseChecked {
	if spec.IsInApp() {
		return process.LeaseChecked{}
	}
	q := leaseRequest{
		spec:      spec,
		node:      d.deps.NodeName,
		loaded:    d.deps.Supervisor.Loaded(),
		view:      d.view(),
		owners:    owners,
		hasNews:   hasNews,
		isOverdue: isOverdue,
	}
	s := d.kinds[rollout.Set].(*sets)
	file, now := q.loaded.ProgramSection(spec.Program).File, d.snapshot()
	// A process has no file if the daemon has just read a version that lacks it.
	mayBeInSet := func(name string) bool { return file == "" || strings.HasPrefix(file, s.path(name)+"/") }
	if !hasNews && !isOverdue && mayBeInSet("") && d.hasSets() {
		return process.LeaseChecked{Missing: "the current sets from the other nodes"}
	}
	for i := range now.Rollouts {
		r := &now.Rollouts[i]
		if r.Subject.Kind() != rollout.Set || !mayBeInSet(r.Subject.Name()) {
			continue
		}
		if result := q.check(r, now.Inventories[r.Subject], s.hasLoaded); result != (process.LeaseChecked{}) {
			return result
		}
	}
	return process.LeaseChecked{}
}

// hasLoaded reports whether a version is the one that a task has made the daemon read last.
func (s *sets) hasLoaded(name string, v rollout.Version) bool {
	loaded, isKnown := s.loaded.Load(name)
	return isKnown && v.Is(loaded.(rollout.Version))
}

// A leaseRequest holds the facts from which CheckLease decides.
type leaseRequest struct {
	spec               *process.Spec
	node               string
	loaded             *config.Config
	view               *cluster.View
	owners             map[process.Namespec]string
	hasNews, isOverdue bool
}

// check is CheckLease for one set. r is the set's latest roll-out, and h this node's inventory.
func (q leaseRequest) check(
	r *rollout.Rollout, h rollout.Inventory, hasLoaded func(set string, v rollout.Version) bool,
) process.LeaseChecked {
	if result := q.checkOtherLeases(r); result != (process.LeaseChecked{}) {
		return result
	}
	set := r.Subject.Name()
	// The task that installs a version waits for the processes of that version, so these must not wait for the task.
	isBeingInstalled := h.Unsure && hasLoaded(set, r.Complete()) && definesProgramOf(q.loaded, q.spec)
	if q.hasNews && (!r.IsOutdated(q.node, h) || isBeingInstalled) {
		return process.LeaseChecked{}
	}
	// For the same reason, nothing waits while the node restores a version that is outdated too.
	restoresOutdated := h.Unsure && h.Trial != nil && hasLoaded(set, h.Committed) && !h.Committed.Is(r.Complete())
	isCatchingUp := (h.Unsure || h.Trial != nil) && h.Behind == "" && !restoresOutdated
	switch title := r.Subject.Title(r.Complete()); {
	case isCatchingUp && !q.isOverdue:
		return process.LeaseChecked{Missing: "this node to catch up with " + title}
	case !q.mayBeReplaced(r, h.Committed):
		return process.LeaseChecked{}
	case restoresOutdated:
		return process.LeaseChecked{Refusal: title + " may have replaced the program"}
	}
	return process.LeaseChecked{Missing: "this node to catch up with a set that may have replaced the program"}
}

// checkOtherLeases keeps a program from its successor where the order of the turns cannot, because a node has dropped
// out of that order.
func (q leaseRequest) checkOtherLeases(r *rollout.Rollout) process.LeaseChecked {
	isAdded := r.Phase == rollout.Changing && r.Adds(q.spec)
	isRestored := r.IsWithdrawn() && r.Removes(q.spec)
	if !isAdded && !isRestored {
		return process.LeaseChecked{}
	}
	for _, name := range q.listLeased() {
		// A node that was cut off has rolled back alone, and so before the nodes that run the successor.
		isSuccessor := isRestored && r.IsSuccessor(name, q.spec)
		// A lost node has not reported what the set removes there, and runs that until its lease ends.
		mayBeLostPredecessor := isAdded && q.isUnknown(name) &&
			!slices.ContainsFunc(q.view.InstancesWithNick(q.owners[name]), q.isUp)
		switch {
		case isSuccessor && q.isOverdue && r.Phase == rollout.RollingBack:
			// The node of the successor may be waiting for its turn, and so for this process.
			return process.LeaseChecked{Refusal: "its successor " + name.String() + " still runs"}
		case isSuccessor:
			return process.LeaseChecked{Missing: "the end of its successor " + name.String()}
		case mayBeLostPredecessor && !q.isOverdue:
			return process.LeaseChecked{Missing: "the end of the lease of " + name.String() + " on " + q.owners[name]}
		}
	}
	return process.LeaseChecked{}
}

// listLeased returns the processes that have a lease, in a stable order.
func (q leaseRequest) listLeased() []process.Namespec {
	return slices.SortedFunc(maps.Keys(q.owners), func(a, b process.Namespec) int {
		return strings.Compare(fullName(a), fullName(b))
	})
}

func (q leaseRequest) isUp(i *cluster.InstanceView) bool { return isPeerUp(q.view, i) }

// mayBeReplaced reports whether the process may have a successor in a version that is newer than the installed one. A
// program that another node still has needs none, because both nodes use the same lease. The node knows only the latest
// roll-out r. If it may have missed others, any exclusive program that it lacks may be the successor.
func (q leaseRequest) mayBeReplaced(r *rollout.Rollout, installed rollout.Version) bool {
	missesExclusive := !r.IsWithdrawn() && !installed.Is(r.To) && r.AddsExclusive()
	mayHaveMissedOthers := !q.hasNews || !installed.Is(r.From) && !installed.Is(r.Complete())
	switch {
	case missesExclusive && r.Removes(q.spec):
		return true
	case q.isDefinedOnPeer():
		return false
	}
	return missesExclusive || mayHaveMissedOthers && slices.ContainsFunc(q.listLeased(), q.isUnknown)
}

// isDefinedOnPeer reports whether another node that is up has the process, or a current version of its program.
func (q leaseRequest) isDefinedOnPeer() bool {
	isLivePeer := func(identifier string) bool {
		i := q.view.Instance(identifier)
		return i != nil && i != q.view.Self && q.isUp(i)
	}
	if q.spec.Replica != nil {
		p := q.view.Program(process.Namespec{Group: q.spec.Group, Process: q.spec.Program})
		return p != nil && slices.ContainsFunc(p.Offers, func(o cluster.Offer) bool {
			return !o.IsOutdated && isLivePeer(o.Identifier)
		})
	}
	p := q.view.Process(q.spec.Namespec())
	return p != nil && slices.ContainsFunc(p.Infos, func(at cluster.ProcessAt) bool { return isLivePeer(at.Identifier) })
}

// isUnknown reports whether this node's configuration lacks a process.
func (q leaseRequest) isUnknown(name process.Namespec) bool {
	g, _ := q.loaded.Group(name.Group)
	return !slices.ContainsFunc(g.Specs, func(spec *process.Spec) bool { return spec.Name == name.Process }) &&
		!slices.ContainsFunc(g.Replicated, func(t *config.ReplicaTemplate) bool { return t.HasReplica(name.Process) })
}
