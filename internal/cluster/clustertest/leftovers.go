package clustertest

import (
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// KillDaemon kills the daemon alone. Its children survive, and the next daemon stops them, as with leftovers=stop.
func (n *Node) KillDaemon() {
	if n.core == nil {
		return
	}
	n.leftovers = slices.DeleteFunc(slices.Clone(n.procs), func(ch *child) bool { return ch.info.PID == 0 })
	n.Kill()
}

// adoptLeftover makes a child of a new daemon stop the process that the killed daemon has left, if there is one.
func (n *Node) adoptLeftover(ch *child) {
	i := slices.IndexFunc(n.leftovers, func(old *child) bool { return old.prog == ch.prog })
	if i < 0 {
		return
	}
	old := n.leftovers[i].info
	n.leftovers = slices.Delete(n.leftovers, i, i+1)
	ch.info.State = process.Stopping
	ch.info.PID = old.PID
	ch.info.Start = old.Start
	ch.info.StartMono = old.StartMono
	ch.info = ch.info.AsLeftover()
	// Some leftovers end before their node has joined the cluster, and others long after its admission.
	delay := ch.prog.StopDuration + n.w.between(time.Millisecond, maxLeftoverDelay)
	ch.info.StopTime = delay.Seconds()
	n.afterForChild(ch, delay, func() { n.setState(ch, process.Stopped) })
}

// maxLeftoverDelay is how much longer than its StopDuration a leftover may take to stop.
const maxLeftoverDelay = 25 * time.Second

// killDaemon kills the daemon of a node alone, and starts the next one before or after the cluster has reacted.
func (r *ordinaryRun) killDaemon(n *Node) {
	n.KillDaemon()
	r.Run(pick(r.choices, time.Second, 20*time.Second))
	n.Start()
}

func (r *ordinaryRun) cutPowerOrKillDaemon(n *Node) {
	if r.choices.IntN(2) == 0 {
		r.reboot(n, true)
	} else {
		r.killDaemon(n)
	}
}

// checkKilledDaemon kills a daemon of a cluster that is at rest. If all services ran, they must run again afterwards,
// each on one node. An application without a start_sequence is exempt, because it may wait for a user to repeat its step.
func (r *ordinaryRun) checkKilledDaemon(n *Node) {
	services := []string{"shop:db", "shop:web"}
	isDown := func(name string) bool { return len(r.nodesRunning(name)) != 1 }
	if r.Violation != "" || r.hasStepFailed || r.isOutOfOrder || slices.ContainsFunc(services, isDown) {
		return
	}
	if n.cfg.Rules.Application("shop", rules.Config).StartSequence <= 0 {
		return
	}
	r.killDaemon(n)
	r.Run(maxLeftoverDelay)
	r.repair()
	for _, name := range services {
		if isDown(name) {
			r.violate("%s runs on %v after the daemon of %s was killed", name, r.nodesRunning(name), n.label)
		}
	}
}
