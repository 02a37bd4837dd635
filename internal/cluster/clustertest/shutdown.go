package clustertest

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

// Shutdown shuts the node down gracefully, as SIGTERM does, and starts it again if restart is true. The node
// starts no further processes, reports each stopped process to its peers, and exits when the last process has
// stopped.
func (n *Node) Shutdown(restart bool) {
	if n.core == nil || n.frozen || n.isShuttingDown {
		return
	}
	n.w.logf(n, "begins to end")
	n.isShuttingDown = true
	n.willRestart = restart
	n.step(cluster.LocalShutdown{Shutdown: cluster.NodeShutdown{Restart: restart}})
	if n.availability == cluster.Serving {
		n.availability = cluster.Reserved
	}
	for _, ch := range slices.Clone(n.procs) {
		// A process that is already stopping keeps the cause of that stop, as in the daemon.
		ch.info.EndsWithNode = ch.info.State.IsRunning()
		if ch.info.State == process.Backoff {
			n.setState(ch, process.Fatal)
		}
		n.stop(ch, cluster.OriginNode)
	}
	n.leaveWhenStopped()
}

func (n *Node) leaveWhenStopped() {
	n.afterInRun(50*time.Millisecond, func() {
		if slices.ContainsFunc(n.procs, func(ch *child) bool { return !ch.info.State.IsStopped() }) {
			n.leaveWhenStopped()
			return
		}
		n.w.logf(n, "ends")
		n.closeStreams()
		n.core = nil
		n.w.gossip()
		if n.willRestart {
			n.w.after(n.w.between(100*time.Millisecond, time.Second), n.Start)
		}
	})
}

// addShutdowns adds graceful node shutdowns to half of the scenarios.
func (p *plan) addShutdowns(rnd *rand.Rand) {
	if rnd.IntN(2) == 0 {
		return
	}
	for range 1 + rnd.IntN(4) {
		nick := pick(rnd, p.cfg.Nodes...)
		restart := rnd.IntN(2) == 0
		a := action{Do: "shut down", Node: nick, Returns: restart, Pause: drawTime(rnd, 0, 3*time.Second)}
		p.acts = slices.Insert(p.acts, rnd.IntN(len(p.acts)+1), a)
	}
}

// loseDuringShutdown shuts one node down and kills a second node meanwhile. It checks that the failover
// processes run on a remaining node afterwards.
func (w *World) loseDuringShutdown(ends, lost *Node) error {
	ran := slices.DeleteFunc(slices.Clone(survivors), func(name string) bool { return !w.isUp(name) })
	ends.Shutdown(false)
	w.Run(time.Second)
	lost.Kill()
	w.RunUntilIdle(w.quietTime)
	for _, name := range ran {
		if !w.isUp(name) {
			p := w.liveNodes()[0].processView(name)
			return fmt.Errorf("%s did not survive: it is %s (%s; %s)", name, p.Shown, p.Reason, p.Detail)
		}
	}
	return w.CheckSettled()
}
