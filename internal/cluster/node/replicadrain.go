package node

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

// replicaStallTimeout is how long a drain or its end waits for one replica.
const replicaStallTimeout = 10 * time.Minute

// MovableReplicas returns the numbered replicas that run on a node or are about to, and that a drain has to move.
func MovableReplicas(v *cluster.View, identifier string) (names []process.Namespec) {
	for _, p := range v.Programs {
		if p.Options.IsOnAllNodes || p.Options.IsJob {
			continue
		}
		for _, r := range p.RegularReplicas() {
			isMovable := !r.IsStopped && !r.IsRunningTask
			if r.Identifier == identifier && isMovable && (isUp(r) || r.Progress == cluster.ReplicaChanging) {
				names = append(names, r.Name)
			}
		}
	}
	return names
}

func isUp(r cluster.ReplicaView) bool { return r.Info != nil && !r.Info.State.IsStopped() }

// HasFailedMove reports whether a replica of the program has failed after a move. The Master then moves no other.
func HasFailedMove(p *cluster.ProgramView) bool {
	return slices.ContainsFunc(p.Replicas, func(r cluster.ReplicaView) bool {
		return r.Progress == cluster.ReplicaStuck && r.Info != nil && r.Info.Replica.IsDisplaced
	})
}

// holdsReplicas reports whether any replica is assigned to a node.
func holdsReplicas(v *cluster.View, identifier string) bool {
	return slices.ContainsFunc(v.Programs, func(p *cluster.ProgramView) bool {
		return slices.ContainsFunc(p.Replicas, func(r cluster.ReplicaView) bool { return r.Identifier == identifier })
	})
}

// movingReplicas returns the replicas that the drain of the node n still waits for: those that will leave it or
// finish a run there, and those that have left and are not RUNNING yet. It adds the replicas that it finds on n to seen.
// othersRemain is true if managed processes are still on n.
func movingReplicas(
	v *cluster.View, n *cluster.InstanceView, seen map[process.Namespec]bool, othersRemain bool,
) (moving []process.Namespec) {
	for _, name := range MovableReplicas(v, n.Identifier) {
		seen[name] = true
		othersRemain = true
	}
	for _, p := range v.Programs {
		isLocked := slices.Contains(n.Locks, p.Name.Group)
		mayMove := !isLocked && !HasFailedMove(p)
		for _, r := range p.Replicas {
			willLeave := r.Identifier == n.Identifier && r.WillMove && mayMove && r.HeldBack == ""
			willEnd := r.Identifier == n.Identifier && r.IsRunningTask && !p.Data.IsSticky()
			if wasHeld(n, r.Name, seen) && r.Progress == cluster.ReplicaChanging || willLeave || willEnd {
				moving = append(moving, r.Name)
			}
		}
		moving = append(moving, awaitedSpares(p, n, seen)...)
		staysForOthers := p.Options.IsOnAllNodes && p.IsService() && (othersRemain || isLocked)
		for _, r := range p.Surplus {
			if r.Identifier == n.Identifier && !r.IsStandIn && (r.WillMove || !staysForOthers) {
				moving = append(moving, r.Name)
			}
		}
	}
	return moving
}

// awaitedSpares returns the spares of a program that must be gone before the drain of the node n ends: one on that
// node, and one that may stand in for a replica of that node.
func awaitedSpares(
	p *cluster.ProgramView, n *cluster.InstanceView, seen map[process.Namespec]bool,
) (names []process.Namespec) {
	wasHere := slices.ContainsFunc(p.Replicas, func(r cluster.ReplicaView) bool { return wasHeld(n, r.Name, seen) })
	for _, r := range slices.Concat(p.Replicas, p.Surplus) {
		if r.IsSpare && !r.IsStandIn && (r.Identifier == n.Identifier || wasHere && !p.IsRollingOut) {
			names = append(names, r.Name)
		}
	}
	return names
}

// wasHeld reports whether a process has been on the node n at any time since the drain began. The list in n.Drain
// covers the processes that left before the caller began to watch the cluster.
func wasHeld(n *cluster.InstanceView, name process.Namespec, seen map[process.Namespec]bool) bool {
	return seen[name] || n.Drain != nil && slices.Contains(n.Drain.Held, name.String())
}

// stallTimer limits the time for which the same replicas are awaited. The zero value waits for none.
type stallTimer struct {
	awaited []process.Namespec
	expired <-chan time.Time
}

// await restarts the timer if the awaited replicas have changed.
func (t *stallTimer) await(names []process.Namespec) {
	if len(names) == 0 {
		t.expired = nil
	} else if !slices.Equal(names, t.awaited) {
		t.expired = time.After(replicaStallTimeout)
	}
	t.awaited = names
}

func (t *stallTimer) err() error {
	return fmt.Errorf("the cluster has been waiting for %s for %.0f minutes: supervisorctl apps says why", t.awaited[0],
		replicaStallTimeout.Minutes())
}

// WaitUndrain waits for the replicas that start on a node after its drain has ended, given that node's own views. The
// error names those that do not run. WaitUndrain does not wait for the election of a Master.
func WaitUndrain(ctx context.Context, views <-chan *cluster.View) error {
	seen := map[process.Namespec]bool{}
	var stall stallTimer
	for {
		select {
		case v := <-views:
			if len(v.Programs) == 0 || v.Master() == nil {
				return nil
			}
			starting, err := arrivingReplicas(v, seen)
			if len(starting) == 0 {
				return err
			}
			stall.await(starting)
		case <-stall.expired:
			return stall.err()
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// arrivingReplicas returns the replicas that are being placed, or are starting on the local node, and adds them to
// seen. The error describes those in seen that have failed there.
func arrivingReplicas(v *cluster.View, seen map[process.Namespec]bool) (starting []process.Namespec, err error) {
	for _, p := range v.Programs {
		for _, r := range p.Replicas {
			switch isHere := r.Identifier == v.Self.Identifier; {
			case r.Progress == cluster.ReplicaChanging && (isHere || r.Identifier == ""):
				seen[r.Name] = true
				starting = append(starting, r.Name)
			case r.Progress == cluster.ReplicaStuck && isHere && seen[r.Name]:
				err = errors.Join(err, fmt.Errorf("%s does not run: %s", r.Name, r.Reason))
			}
		}
	}
	return starting, err
}
