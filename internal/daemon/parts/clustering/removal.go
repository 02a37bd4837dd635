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
// nothing, because earlier releases let a removed host return and run programs.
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

// stayOut keeps the node outside its cluster until a user undrains it.
func (p drainer) stayOut() {
	p.removal.isOut.Store(true)
	p.Cluster.Log.Warn(
		"this node was removed from its cluster and stays out of it; to add it again, run supervisorctl undrain here")
}

// followRemovals takes the node out of its cluster whenever it learns that it was removed in its absence, until ctx
// ends.
func (p drainer) followRemovals(ctx context.Context) {
	for {
		select {
		case <-p.Identity.LeaveWanted():
			if err := p.obeyRemoval(ctx); err != nil && ctx.Err() == nil {
				p.Cluster.Log.Error("cannot complete the removal of this node", "error", err)
			}
		case <-ctx.Done():
			return
		}
	}
}

// obeyRemoval leaves the cluster, and stops the replicas and managed processes, which the other nodes have taken over.
func (p drainer) obeyRemoval(ctx context.Context) error {
	p.removal.mu.Lock()
	defer p.removal.mu.Unlock()
	if !p.Identity.MustLeave() {
		return nil
	}
	// The tokens are refused first, because Leave may take long, and fails if the agent API has unregistered the node.
	p.refuseTokens()
	if err := p.Leave(ctx); err != nil {
		return err
	}
	ctx = caller.WithReason(ctx, caller.ReasonOther, "its node was removed from the cluster")
	v := p.Cluster.View()
	var errs []error
	for _, app := range v.Applications {
		for _, proc := range app.Processes {
			switch {
			case proc.IsReplica:
				errs = append(errs, p.Supervisor.RemoveReplica(ctx, proc.Namespec))
			case app.Rules.Managed && slices.Contains(proc.Running, v.Self.Identifier):
				errs = append(errs, p.Supervisor.StopProcess(ctx, proc.Namespec, false))
			}
		}
	}
	return errors.Join(errs...)
}

// rejoin undoes the removal of this node, if there is one.
func (p drainer) rejoin(ctx context.Context) error {
	p.removal.mu.Lock()
	defer p.removal.mu.Unlock()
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
