package node

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

// ErrNoMaster means that the cluster has no Master that could move processes away from a draining node.
var ErrNoMaster = errors.New("there is no Master")

// orderTransitTime is how long an order may be in transit. A peer may have sent an order to a node before it
// learned that the node is draining.
const orderTransitTime = tickPeriod

// WaitLocalDrain waits until the Master has moved all managed processes and replicas away from a draining node,
// given that node's own views. The drain is complete when none of those processes runs on the node or is about to
// start elsewhere. It does not wait for unrelated activity on other nodes or for conflicts to be resolved. The error
// is ErrNoMaster or the error of ctx.
func WaitLocalDrain(ctx context.Context, views <-chan *cluster.View) error {
	seenRunning := map[process.Namespec]bool{}
	// quietTimer runs while the drain looks complete but the cluster is still busy with other work.
	var quietTimer <-chan time.Time
	for {
		select {
		case v := <-views:
			switch state := v.Self.Modes.State; {
			case state == cluster.Election || state == cluster.Distribution:
				// These states are temporary, and the drain continues after them.
				quietTimer = nil
			case state != cluster.Operation && state != cluster.Conciliation || v.Master() == nil:
				return ErrNoMaster
			case hasPendingMoves(v, seenRunning):
				quietTimer = nil
			case !isClusterBusy(v):
				return nil
			case quietTimer == nil:
				quietTimer = time.After(orderTransitTime)
			}
		case <-quietTimer:
			return nil
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// isClusterBusy reports whether any running node is starting or stopping processes.
func isClusterBusy(v *cluster.View) bool {
	return slices.ContainsFunc(v.Instances, func(n *cluster.InstanceView) bool {
		return n.State == cluster.InstanceRunning && (n.Modes.Starting || n.Modes.Stopping)
	})
}

// hasPendingMoves reports whether a managed process or a replica is yet to be moved away from this node. It
// adds the processes that it finds running here to seenRunning.
func hasPendingMoves(v *cluster.View, seenRunning map[process.Namespec]bool) bool {
	remaining := len(movingReplicas(v, v.Self, seenRunning, false)) > 0 || v.Starts+v.Stops > 0 ||
		v.Self.Availability != cluster.Draining && holdsReplicas(v, v.Self.Identifier)
	for _, app := range v.Applications {
		for _, p := range app.Processes {
			if p.IsReplica {
				continue
			}
			if info := p.At(v.Self.Identifier); app.Rules.Managed && info != nil && !info.State.IsStopped() {
				seenRunning[p.Namespec] = true
				remaining = true
			}
			isStarting := p.State == process.Starting || p.State == process.Backoff
			remaining = remaining || seenRunning[p.Namespec] && isStarting
		}
	}
	return remaining || slices.ContainsFunc(v.Instances, func(n *cluster.InstanceView) bool {
		return n.State == cluster.InstanceRunning &&
			slices.ContainsFunc(n.Modes.PendingStarts, func(ns process.Namespec) bool { return seenRunning[ns] })
	})
}
