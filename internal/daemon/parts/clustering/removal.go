package clustering

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/node"
	"github.com/supvisors/supvisors/internal/cluster/node/certs"
	"github.com/supvisors/supvisors/internal/intent"
	"github.com/supvisors/supvisors/internal/lib/caller"
)

// removalState says whether this node stays out of its cluster because a user has removed it.
type removalState struct {
	// mu serializes leaving and rejoining.
	mu    sync.Mutex
	isOut atomic.Bool
}

// loadAtStartup returns the availability with which the daemon starts. If the cluster has a stored list of members,
// that list decides whether the node is removed, so "supvisors join" ends a removal. An upgrade in place changes
// nothing, because a removed host may run programs: older releases let it return, and upgrades in place keep them.
func (p drainer) loadAtStartup(isUpgrade bool) availabilityRecord {
	r := p.load()
	if p.Identity == nil || isUpgrade || p.Identity.ExclusionReason() != nil {
		return r
	}
	isRemoved := p.Identity.IsRemoved() && (r.Removed || len(p.Identity.Remaining()) > 0)
	if isRemoved != r.Removed {
		r = availabilityRecord{Removed: isRemoved, Since: time.Now(), Left: r.leftAt(p.Joining)}
		p.State.Keep(availabilityFile, r)
	}
	return r
}

// stayOut keeps the node outside its cluster until a user takes it back.
func (p drainer) stayOut() {
	p.removal.isOut.Store(true)
	p.Cluster.Log.Warn("this node was removed from its cluster and stays out of it; " +
		"supervisorctl doctor says how to add it again")
}

// exclusionReason returns why the certificate of this node does not let it take part in its cluster, or nil.
func (r *resources) exclusionReason() error {
	if r.Identity == nil {
		return nil
	}
	return r.Identity.ExclusionReason()
}

// erasureRetry is the pause between two attempts to erase what a removed node has left.
const erasureRetry = 5 * time.Second

// followRemovals takes the node out of its cluster whenever it learns that it was removed in its absence, and completes
// the erasure after a final removal, also one that an earlier daemon has begun. It returns when ctx ends.
func (p drainer) followRemovals(ctx context.Context) {
	var logged string
	for ctx.Err() == nil {
		var retry <-chan time.Time
		if err := p.eraseCluster(ctx); err != nil && ctx.Err() == nil {
			retry = time.After(erasureRetry)
			if err.Error() != logged {
				logged = err.Error()
				p.Cluster.Log.Warn("this removed node has not erased everything yet", "error", err)
			}
		}
		select {
		case <-p.Identity.LeaveWanted():
			if err := p.obeyRemoval(ctx); err != nil && ctx.Err() == nil {
				p.Cluster.Log.Error("cannot complete the removal of this node", "error", err)
			}
		case <-retry:
		case <-ctx.Done():
		}
	}
}

// obeyRemoval leaves the cluster, and stops the replicas and managed processes, which the other nodes have taken over.
func (p drainer) obeyRemoval(ctx context.Context) error {
	p.removal.mu.Lock()
	defer p.removal.mu.Unlock()
	if !p.Identity.MustLeave() || p.removal.isOut.Load() {
		return nil
	}
	// The tokens are refused first, because Leave may take long, and fails if the agent API has unregistered the node.
	p.refuseTokens()
	if err := p.Leave(ctx); err != nil {
		return err
	}
	ctx = caller.WithReason(ctx, caller.ReasonOther, removalReason)
	v := p.Cluster.View()
	errs := []error{p.removeReplicas(ctx)}
	for _, app := range v.Applications {
		for _, proc := range app.Processes {
			if !proc.IsReplica && app.Rules.Managed && slices.Contains(proc.Running, v.Self.Identifier) {
				errs = append(errs, p.Supervisor.StopProcess(ctx, intent.Command{}, proc.Namespec, false))
			}
		}
	}
	return errors.Join(errs...)
}

// rejoin undoes the removal of this node, if there is one and it is not final.
func (p drainer) rejoin(ctx context.Context) error {
	p.removal.mu.Lock()
	defer p.removal.mu.Unlock()
	if p.isRemovedForGood() {
		return certs.ErrRemoved
	}
	isOut := p.removal.isOut.Load()
	if !isOut && !p.Cluster.View().Self.Availability.IsMember() {
		return node.ErrNoMember
	}
	if p.Identity != nil {
		p.Identity.Readmit(ctx)
		if err := p.Identity.ExclusionReason(); err != nil {
			return err
		}
	}
	if isOut {
		err := p.Cluster.Join(ctx, node.JoinOptions{
			Secret:           p.Cluster.Secret,
			Availability:     cluster.Serving,
			IsSecretVerified: true,
		})
		if err != nil && !errors.Is(err, node.ErrMember) {
			return err
		}
		p.removal.isOut.Store(false)
	}
	p.acceptTokens()
	return nil
}

// removalProblems reports that this node was removed, or which removed nodes still take part in the cluster.
func (p drainer) removalProblems() (found []doctor.Problem) {
	if p.isRemovedForGood() {
		return nil // doctor.Excluded reports that.
	}
	if p.removal.isOut.Load() {
		return []doctor.Problem{doctor.RemovedNode(p.Cluster.Nick())}
	}
	if p.Identity == nil {
		return nil
	}
	isRemoved := map[string]bool{}
	for _, m := range p.Identity.Shared().Nodes {
		isRemoved[m.Identifier] = m.Removed
	}
	for _, i := range p.Cluster.View().Instances {
		if isRemoved[i.Identifier] && i.State == cluster.InstanceRunning {
			found = append(found, doctor.RemovedNodeRuns(i.Nick))
		}
	}
	return found
}
