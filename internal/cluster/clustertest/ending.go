package clustertest

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

// End has a node shut down as SIGTERM does, or restart. It starts nothing any more, tells its peers of each process that stops, and leaves when the
// last one has stopped.
func (n *Node) End(restart bool) {
	if n.core == nil || n.frozen || n.ends {
		return
	}
	n.w.tell(n, "begins to end")
	n.ends = true
	n.returns = restart
	n.step(cluster.LocalEnding{Ending: cluster.Ending{Restart: restart}})
	if n.standing == cluster.Serving {
		n.standing = cluster.Reserved
	}
	for _, ch := range slices.Clone(n.procs) {
		ch.info.Ends = true
		if ch.info.State == process.Backoff {
			n.change(ch, process.Fatal)
		}
		n.stop(ch, cluster.OriginNode)
	}
	n.leaveWhenStopped()
}

func (n *Node) leaveWhenStopped() {
	n.afterwards(50*time.Millisecond, func() {
		if slices.ContainsFunc(n.procs, func(ch *child) bool { return !ch.info.State.IsStopped() }) {
			n.leaveWhenStopped()
			return
		}
		n.w.tell(n, "ends")
		n.closeStreams()
		n.core = nil
		n.w.gossip()
		if n.returns {
			n.w.after(n.w.between(100*time.Millisecond, time.Second), n.Start)
		}
	})
}

// ends has nodes end slowly amid half of the stories.
func (p *plan) ends(rnd *rand.Rand) {
	if rnd.IntN(2) == 0 {
		return
	}
	for range 1 + rnd.IntN(4) {
		nick := pick(rnd, p.cfg.Nodes...)
		restart := rnd.IntN(2) == 0
		a := on(nick, fmt.Sprintf("end (with a restart: %v) of", restart), func(n *Node) { n.End(restart) })
		a.pause = time.Duration(rnd.Int64N(int64(3 * time.Second)))
		p.acts = slices.Insert(p.acts, rnd.IntN(len(p.acts)+1), a)
	}
}

// loseAmidEnd shuts one node down, and loses another one meanwhile. What must survive is up afterwards on a third one.
func (w *World) loseAmidEnd(ends, lost *Node) error {
	ran := slices.DeleteFunc(slices.Clone(survivors), func(name string) bool { return !w.isUp(name) })
	ends.End(false)
	w.Run(time.Second)
	lost.Kill()
	w.Rest(w.quietTime)
	for _, name := range ran {
		if !w.isUp(name) {
			p := w.up()[0].shown(name)
			return fmt.Errorf("%s did not survive: it is %s (%s; %s)", name, p.Shown, p.Reason, p.Detail)
		}
	}
	return w.CheckSettled()
}
