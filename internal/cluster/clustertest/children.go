package clustertest

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/process/needs"
)

// execute starts or stops a child; it returns why it cannot.
func (n *Node) execute(o cluster.Order, from *Node) error {
	if o.Action != cluster.StartProcess && o.Action != cluster.StopProcess {
		return nil
	}
	ch := n.configured(o.Namespec)
	if ch == nil {
		return fmt.Errorf("BAD_NAME: %s", o.Namespec)
	}
	if n.w.happens(100) {
		n.w.tell(n, "forgets to %s %s", o.Action, o.Namespec)
		return nil
	}
	if o.Action == cluster.StopProcess {
		return n.stop(ch, originOf(o))
	}
	n.checkRolloutStart(o)
	if n.ends {
		return fmt.Errorf("start %s: %w", o.Namespec, process.ErrHeld)
	}
	if !ch.info.State.IsStopped() {
		return fmt.Errorf("%s: %w", o.Namespec, process.ErrAlreadyStarted)
	}
	ch.info.ExtraArgs = o.ExtraArgs
	ch.info.ByCluster = o.Cause.Why != cluster.ByRequest
	ch.info.Origin = originOf(o)
	ch.starter = from
	ch.launched = n.w.now
	ch.over = false
	n.launch(ch)
	return nil
}

// launch plays the life of a child.
func (n *Node) launch(ch *child) {
	if n.ends {
		return
	}
	missing := n.missing(ch)
	ch.over = ch.over || missing.Culprit != ""
	if missing.String() != "" {
		ch.waitFor(missing)
		n.change(ch, process.Starting)
		return
	}
	n.change(ch, process.Starting)
	n.spawned(ch)
}

func (n *Node) spawned(ch *child) {
	if n.w.onSpawn != nil {
		n.w.onSpawn(n, ch)
	}
	p := ch.prog
	up := time.Duration(p.StartSecs) * time.Second
	if p.Ready > 0 {
		up = p.Ready
		ch.due = n.w.now + p.ReadyTimeout
		if p.Ready > p.ReadyTimeout {
			n.later(ch, p.ReadyTimeout, func() { n.notReady(ch) })
			return
		}
	}
	if p.FailStart {
		n.later(ch, up/2+time.Millisecond, func() {
			n.change(ch, process.Backoff)
			n.later(ch, 50*time.Millisecond, func() { n.change(ch, process.Fatal) })
		})
		return
	}
	n.later(ch, up+time.Millisecond, func() {
		ch.tries = 0
		n.change(ch, process.Running)
		if p.Exits > 0 {
			n.later(ch, p.Exits, func() {
				ch.info.Expected = p.ExitCode == 0
				n.change(ch, process.Exited)
			})
		}
	})
}

func (n *Node) stop(ch *child, origin cluster.Origin) error {
	if ch.info.Returns { // the stop cancels the start that was to follow
		ch.info.Returns, ch.info.Now, ch.info.NowMono = false, n.wall(), n.mono()
		n.step(cluster.LocalProcess{Info: ch.info})
	}
	if !ch.info.State.IsRunning() {
		return errors.New("NOT_RUNNING")
	}
	ch.info.Origin = origin
	if ch.info.PID == 0 { // it has waited for others
		n.change(ch, process.Stopped)
		return nil
	}
	n.change(ch, process.Stopping)
	n.later(ch, ch.prog.StopTakes+time.Millisecond, func() { n.change(ch, process.Stopped) })
	return nil
}

// restart stops a child slowly and starts it again, as a node does when a check fails or a lease ends.
func (n *Node) restart(ch *child) {
	ch.info.Returns = true
	ch.info.Origin = cluster.OriginNode
	n.change(ch, process.Stopping)
	n.later(ch, minLoss, func() {
		n.change(ch, process.Stopped)
		if ch.info.Returns {
			ch.info.Returns = false
			ch.launched = n.w.now
			ch.over = false
			n.launch(ch)
		}
	})
}

// Crash ends a child as a segmentation fault does.
func (n *Node) Crash(namespec string) {
	ch := n.configured(process.ParseNamespec(namespec))
	if n.core == nil || ch == nil || ch.info.State != process.Running {
		return
	}
	ch.info.Expected = false
	n.change(ch, process.Exited)
}

// StartLocal starts a child behind the cluster's back, as supervisorctl on that node does.
func (n *Node) StartLocal(namespec string) {
	if ch := n.configured(process.ParseNamespec(namespec)); n.core != nil && ch != nil && ch.info.State.IsStopped() {
		ch.info.Origin = cluster.OriginUser
		ch.info.ByCluster = false
		ch.starter = nil
		ch.launched = n.w.now
		ch.over = false
		n.launch(ch)
	}
}

// StopLocal stops a child behind the cluster's back.
func (n *Node) StopLocal(namespec string) {
	if ch := n.configured(process.ParseNamespec(namespec)); n.core != nil && ch != nil {
		n.stop(ch, cluster.OriginUser)
	}
}

// Disable forbids or allows the start of a child, as supervisorctl of Supvisors does.
func (n *Node) Disable(namespec string, disabled bool) {
	if ch := n.configured(process.ParseNamespec(namespec)); n.core != nil && !n.frozen && ch != nil {
		ch.info.Disabled, ch.info.Now, ch.info.NowMono = disabled, n.wall(), n.mono()
		n.w.tell(n, "%s: disabled %v", namespec, disabled)
		n.step(cluster.LocalProcess{Info: ch.info})
	}
}

// Lock has an application take its update lock on this node, or give it back.
func (n *Node) Lock(app string, hold bool) {
	if n.core == nil || n.frozen || slices.Contains(n.locks, app) == hold {
		return
	}
	if hold {
		n.locks = append(slices.Clone(n.locks), app)
	} else {
		n.locks = slices.DeleteFunc(slices.Clone(n.locks), func(held string) bool { return held == app })
	}
	n.w.tell(n, "%s: update lock %v", app, hold)
	n.step(cluster.LocalLocks{Applications: n.locks})
}

// Cancel tells that the client of the latest request is gone.
func (n *Node) Cancel() {
	if n.core != nil && !n.frozen {
		n.w.asked[n.w.nextAsk].cancelled = true
		n.step(cluster.Cancel{ID: n.w.nextAsk})
	}
}

// later runs something about a child unless it is started or stopped before, or its node dies.
func (n *Node) later(ch *child, d time.Duration, f func()) {
	gen, run := ch.gen, n.run
	n.w.after(d, func() {
		if n.core == nil || n.run != run || ch.gen != gen {
			return
		}
		if n.frozen { // the daemon will hear of it when it goes on
			n.held = append(n.held, func() {
				if ch.gen == gen {
					f()
				}
			})
			return
		}
		f()
	})
}

// change puts a child into a state and tells the core.
func (n *Node) change(ch *child, s process.State) {
	ch.gen++
	if ch.info.State == process.Running {
		ch.left = n.w.now
	}
	if s != process.Starting {
		ch.waitFor(needs.Missing{})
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
		ch.info.PID = 100 + ch.gen
		if ch.info.Needy {
			ch.info.PID = 0
		}
		if ch.over {
			n.w.over[start{place: place{Namespec: ch.info.Namespec(), on: n.id.Identifier}, at: mono}] = true
		}
	case process.Running:
		ch.over = true
	case process.Stopped, process.Exited:
		ch.info.Stop = now
		ch.info.StopMono = mono
		ch.info.PID = 0
	case process.Fatal:
		ch.info.Expected = false
		ch.info.PID = 0
	}
	n.w.tell(n, "%s is %s", ch.info.Namespec(), s)
	if n.w.lost != ch {
		n.step(cluster.LocalProcess{Info: ch.info})
	}
}
