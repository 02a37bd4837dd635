package clustertest

import (
	"fmt"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/process/dependency"
)

// execute starts or stops a simulated child process as commanded, and returns an error if that is not possible.
func (n *Node) execute(o cluster.Order, from *Node) error {
	if o.Action.ConcernsReplica() {
		return n.executeReplicaOrder(o)
	}
	if o.Action != cluster.StartProcess && o.Action != cluster.StopProcess {
		return nil
	}
	ch := n.findConfigured(o.Namespec)
	if ch == nil {
		return fmt.Errorf("BAD_NAME: %s", o.Namespec)
	}
	if n.w.injectsFault(100) {
		n.w.logf(n, "forgets to %s %s", o.Action, o.Namespec)
		return nil
	}
	if o.Action == cluster.StopProcess {
		return n.stop(ch, originOf(o), o.DueDependents()...)
	}
	n.checkRolloutStart(o, from)
	if n.isShuttingDown {
		return fmt.Errorf("start %s: %w", o.Namespec, process.ErrHeld)
	}
	if !ch.info.State.IsStopped() {
		return fmt.Errorf("%s: %w", o.Namespec, process.ErrAlreadyStarted)
	}
	ch.info.ExtraArgs = o.ExtraArgs
	ch.info.ByCluster = o.Cause.Kind != cluster.ByRequest
	ch.info.Origin = originOf(o)
	ch.starter = from
	ch.launched = n.w.now
	ch.isStartOver = false
	n.launch(ch)
	return nil
}

// launch starts a simulated child process, or makes it wait if its dependencies are not running.
func (n *Node) launch(ch *child) {
	if n.isShuttingDown {
		return
	}
	missing := n.missingDependencies(ch)
	ch.isStartOver = ch.isStartOver || missing.BlockedBy != ""
	if missing.String() != "" {
		ch.waitFor(missing)
		n.setState(ch, process.Starting)
		return
	}
	n.setState(ch, process.Starting)
	n.spawnChild(ch)
}

func (n *Node) spawnChild(ch *child) {
	if n.w.onSpawn != nil {
		n.w.onSpawn(n, ch)
	}
	p := ch.prog
	up := time.Duration(p.StartSecs) * time.Second
	if p.ReadyAfter > 0 {
		up = p.ReadyAfter
		ch.readyDeadline = n.w.now + p.ReadyTimeout
		if p.ReadyAfter > p.ReadyTimeout {
			n.afterForChild(ch, p.ReadyTimeout, func() { n.failReadyCheck(ch) })
			return
		}
	}
	if p.FailStart {
		n.afterForChild(ch, up/2+time.Millisecond, func() {
			n.setState(ch, process.Backoff)
			n.afterForChild(ch, 50*time.Millisecond, func() { n.setState(ch, process.Fatal) })
		})
		return
	}
	n.afterForChild(ch, up+time.Millisecond, func() {
		ch.tries = 0
		n.judgePage(ch)
		n.setState(ch, process.Running)
		if p.UnhealthyAfter > 0 {
			n.afterForChild(ch, p.UnhealthyAfter, func() { n.stopAsUnhealthy(ch) })
		}
		if p.ExitsAfter > 0 {
			n.afterForChild(ch, p.ExitsAfter, func() {
				ch.info.Expected = p.ExitCode == 0
				n.setState(ch, process.Exited)
			})
		}
	})
}

// stop stops a child. due lists the dependents that stop together with it.
func (n *Node) stop(ch *child, origin cluster.Origin, due ...dependency.Run) error {
	// The stop cancels the pending restart.
	if ch.info.WillRestart {
		ch.info.WillRestart = false
		ch.info.Now = n.wall()
		ch.info.NowMono = n.mono()
		n.step(cluster.LocalProcess{Info: ch.info})
	}
	if !ch.info.State.IsRunning() {
		return process.ErrNotRunning
	}
	ch.info.Origin = origin
	// The process was still waiting for its dependencies, so it was never spawned.
	if ch.info.PID == 0 {
		n.setState(ch, process.Stopped)
		return nil
	}
	n.stopAfterDependents(ch, due)
	return nil
}

// restart stops a child slowly and starts it again, as a node does when a health check fails or a lease
// expires.
func (n *Node) restart(ch *child) {
	ch.info.WillRestart = true
	ch.info.Origin = cluster.OriginNode
	n.setState(ch, process.Stopping)
	n.afterForChild(ch, minLoss, func() {
		n.setState(ch, process.Stopped)
		if ch.info.WillRestart {
			ch.info.WillRestart = false
			ch.launched = n.w.now
			ch.isStartOver = false
			n.launch(ch)
		}
	})
}

// stopAsUnhealthy stops a replica as alive_action=stop does.
func (n *Node) stopAsUnhealthy(ch *child) {
	ch.info.Origin = cluster.OriginNode
	n.setState(ch, process.Stopping)
	n.afterForChild(ch, ch.prog.StopDuration+time.Millisecond, func() {
		ch.info.Replica.UnhealthyStop = "it was not alive"
		n.setState(ch, process.Stopped)
	})
}

// Crash makes a running child exit unexpectedly, like a segmentation fault.
func (n *Node) Crash(namespec string) {
	ch := n.findConfigured(process.ParseNamespec(namespec))
	if n.core == nil || ch == nil || ch.info.State != process.Running {
		return
	}
	ch.info.Expected = false
	n.setState(ch, process.Exited)
}

// StartLocal starts a child without involving the cluster, like supervisorctl on that node.
func (n *Node) StartLocal(namespec string) {
	if ch := n.findConfigured(process.ParseNamespec(namespec)); n.core != nil && ch != nil &&
		ch.info.State.IsStopped() {
		ch.info.Origin = cluster.OriginUser
		ch.info.ByCluster = false
		ch.starter = nil
		ch.launched = n.w.now
		ch.isStartOver = false
		n.launch(ch)
	}
}

// StopLocal stops a child without involving the cluster.
func (n *Node) StopLocal(namespec string) {
	if ch := n.findConfigured(process.ParseNamespec(namespec)); n.core != nil && ch != nil {
		n.stop(ch, cluster.OriginUser)
	}
}

// Disable disables or re-enables a child, like the commands "disable" and "enable" of Supvisors.
func (n *Node) Disable(namespec string, disabled bool) {
	if ch := n.findConfigured(process.ParseNamespec(namespec)); n.core != nil && !n.frozen && ch != nil {
		ch.info.Disabled = disabled
		ch.info.Now = n.wall()
		ch.info.NowMono = n.mono()
		n.w.logf(n, "%s: disabled %v", namespec, disabled)
		n.step(cluster.LocalProcess{Info: ch.info})
	}
}

// Lock acquires or releases the update lock of an application on this node.
func (n *Node) Lock(app string, hold bool) {
	if n.core == nil || n.frozen || slices.Contains(n.locks, app) == hold {
		return
	}
	if hold {
		n.locks = append(slices.Clone(n.locks), app)
	} else {
		n.locks = slices.DeleteFunc(slices.Clone(n.locks), func(held string) bool { return held == app })
	}
	n.w.logf(n, "%s: update lock %v", app, hold)
	n.step(cluster.LocalLocks{Applications: n.locks})
}

// Cancel notifies the core that the client of the latest request has disconnected.
func (n *Node) Cancel() {
	if n.core != nil && !n.frozen {
		n.w.requests[n.w.lastRequestID].cancelled = true
		n.step(cluster.Cancel{ID: n.w.lastRequestID})
	}
}

// afterForChild calls f after the delay d, unless the child changes its state or the node goes down first.
func (n *Node) afterForChild(ch *child, d time.Duration, f func()) {
	gen, run := ch.gen, n.run
	n.w.after(d, func() {
		if n.core == nil || n.run != run || ch.gen != gen {
			return
		}
		// A frozen daemon handles the event when it resumes.
		if n.frozen {
			n.deferred = append(n.deferred, func() {
				if ch.gen == gen {
					f()
				}
			})
			return
		}
		f()
	})
}

// delaySpawn takes the pid from a child that is STARTING, and reports it after the world's spawnTime.
func (n *Node) delaySpawn(ch *child) {
	pid := ch.info.PID
	ch.info.PID = 0
	n.afterForChild(ch, n.w.spawnTime, func() {
		ch.info.PID = pid
		n.step(cluster.LocalProcess{Info: ch.info})
	})
}

// setState moves a child to the given state and notifies the core.
func (n *Node) setState(ch *child, s process.State) {
	ch.gen++
	if ch.info.State == process.Running {
		ch.lastRunningAt = n.w.now
		ch.clearGate()
	}
	if s != process.Starting {
		ch.waitFor(dependency.Missing{})
		ch.isHeld = ch.isHeld && s == process.Stopping
		ch.info.WaitsForOthers = ch.isHeld
	}
	now, mono := n.wall(), n.mono()
	ch.info.State = s
	ch.info.Now = now
	ch.info.NowMono = mono
	switch s {
	case process.Starting:
		ch.info.Start = now
		ch.info.StartMono = mono
		ch.info.Expected = true
		ch.info.Replica.UnhealthyStop = ""
		ch.info.PID = 100 + ch.gen
		if ch.info.WaitsForOthers {
			ch.info.PID = 0
		} else if n.w.spawnTime > 0 {
			n.delaySpawn(ch)
		}
		if ch.isStartOver {
			n.w.startsOver[processStart{
				placement: placement{Namespec: ch.info.Namespec(), on: n.id.Identifier},
				at:        mono,
			}] = true
		}
	case process.Running:
		ch.isStartOver = true
		ch.info.FatalRetries = 0
	case process.Stopped, process.Exited:
		ch.info.Stop = now
		ch.info.StopMono = mono
		ch.info.PID = 0
	case process.Fatal:
		n.planFatalRetry(ch)
		ch.info.Expected = false
		ch.info.PID = 0
	}
	ch.info.Leased = ch.info.Replica.IsExclusive && ch.info.PID != 0
	ch.info.WillRetry = s == process.Fatal && ch.prog.RetriesFatal
	if ch.info.IsLeftover {
		ch.info = ch.info.AsLeftover()
	}
	n.w.logf(n, "%s is %s", ch.info.Namespec(), s)
	if n.w.unreported != ch {
		n.step(cluster.LocalProcess{Info: ch.info})
	}
	if n.w.onStateChange != nil {
		n.w.onStateChange()
	}
	n.removeIfLeaving(ch)
}
