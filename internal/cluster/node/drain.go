package node

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/sticky"
	"github.com/supvisors/supvisors/internal/process"
)

// ErrNodeDown means that a node went down while it was being drained.
var ErrNodeDown = errors.New("the node does not respond any more")

// WaitDrain waits until the Master has moved all movable processes away from a node that a user is draining.
// The views may come from any node. WaitDrain does not wait for processes that no other node can run, or whose
// application holds an update lock. It waits until each moved replica is RUNNING or has failed. The error is
// ErrNodeDown, ErrNoMaster or the error of ctx, or names a replica that takes too long, or the sticky apps that stay.
func WaitDrain(ctx context.Context, views <-chan *cluster.View, identifier string) error {
	seenRunning := map[process.Namespec]bool{}
	// quietTimer runs while no process is moving. The wait covers the case that the Master has not yet learned
	// of the drain.
	var quietTimer <-chan time.Time
	var stall stallTimer
	var stickyErr error
	for {
		select {
		case v := <-views:
			n := v.Instance(identifier)
			if n == nil || n.State != cluster.InstanceRunning {
				return ErrNodeDown
			}
			stickyErr = checkStickyApps(v, n.Nick)
			remaining, moving := drainProgress(v, n, seenRunning)
			replicas := movingReplicas(v, n, seenRunning, remaining || hasLockedProcesses(v, n))
			stall.await(append(replicas, runningTasks(v, n)...))
			moving = moving || len(stall.awaited) > 0
			remaining = remaining || n.Availability != cluster.Draining && holdsReplicas(v, identifier)
			switch {
			case isDrainPaused(v) || moving && v.Master() != nil:
				// The drain is in progress, or will continue after this temporary state.
				quietTimer = nil
			case !hasWorkingMaster(v):
				return ErrNoMaster
			case !remaining && !isClusterBusy(v):
				return stickyErr
			case quietTimer == nil:
				quietTimer = time.After(orderTransitTime)
			}
		case <-quietTimer:
			return stickyErr
		case <-stall.expired:
			return stall.err()
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// checkStickyApps returns an error if a node has the data of a deployed app, even of one that is stopped.
func checkStickyApps(v *cluster.View, nick string) error {
	var commands []string
	for _, app := range v.AppsWithDataMarks() {
		if p := v.DataPlacement(app); p.Node == nick && p.State != sticky.Lost && len(v.ProgramsOf(app)) > 0 {
			commands = append(commands, "supervisorctl data move "+app+" NODE")
		}
	}
	if len(commands) == 0 {
		return nil
	}
	return fmt.Errorf("sticky apps stay on it with their data: run %s, and try again", strings.Join(commands, " and "))
}

// runningTasks returns the manual tasks of managed applications that have yet to finish their run on the node n.
func runningTasks(v *cluster.View, n *cluster.InstanceView) (names []process.Namespec) {
	for _, app := range v.Applications {
		for _, p := range app.Processes {
			if app.Rules.Managed && p.IsManualTask && slices.Contains(p.Running, n.Identifier) {
				names = append(names, p.Namespec)
			}
		}
	}
	return names
}

// hasLockedProcesses reports whether an update lock keeps a managed process on the node n.
func hasLockedProcesses(v *cluster.View, n *cluster.InstanceView) bool {
	isUpThere := func(p *cluster.ProcessView) bool { return !p.IsReplica && slices.Contains(p.Running, n.Identifier) }
	return slices.ContainsFunc(n.Locks, func(name string) bool {
		app := v.Application(name)
		return app != nil && app.Rules.Managed && slices.ContainsFunc(app.Processes, isUpThere)
	})
}

// drainProgress reports whether managed processes remain on the node n, and whether any process is being moved
// away from it. It adds the processes that it finds running on n to seenRunning.
func drainProgress(
	v *cluster.View, n *cluster.InstanceView, seenRunning map[process.Namespec]bool,
) (remaining, moving bool) {
	for _, app := range v.Applications {
		if !app.Rules.Managed {
			continue
		}
		locked := slices.Contains(n.Locks, app.Name)
		hasJob := slices.ContainsFunc(v.Instances, func(m *cluster.InstanceView) bool { return delaysMoveOf(m, app.Name) })
		for _, p := range app.Processes {
			if p.IsReplica {
				continue
			}
			if info := p.At(n.Identifier); info != nil && !info.State.IsStopped() {
				seenRunning[p.Namespec] = true
				if !locked {
					remaining = true
					moving = moving || hasJob
				}
			}
			// A process that waits for its dependencies does not count as moving, because they may never start.
			waits := slices.ContainsFunc(p.Infos, func(at cluster.ProcessAt) bool { return at.Info.WaitsForOthers })
			isChanging := p.State == process.Starting || p.State == process.Backoff || p.State == process.Stopping
			moving = moving || !waits && isChanging && wasHeld(n, p.Namespec, seenRunning)
		}
	}
	isMovable := func(ns process.Namespec) bool {
		return wasHeld(n, ns, seenRunning) && !slices.Contains(n.Locks, ns.Group)
	}
	hasPendingStart := func(m *cluster.InstanceView) bool {
		return m.State == cluster.InstanceRunning && slices.ContainsFunc(m.Modes.PendingStarts, isMovable)
	}
	return remaining, moving || slices.ContainsFunc(v.Instances, hasPendingStart)
}
