package clustertest

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

// removeLimit is how long a node tries to stop the processes of a group that it removes.
const removeLimit = 11 * time.Second

// configured returns a process that is configured on the node at this moment, nil for none.
func (n *Node) configured(ns process.Namespec) *child {
	if ch := n.find(ns); ch != nil && !ch.gone {
		return ch
	}
	return nil
}

// Update removes a group of the node and adds it again, as an update of its configuration does.
func (n *Node) Update(group string, away time.Duration) {
	if n.core == nil || n.frozen {
		return
	}
	members := slices.DeleteFunc(slices.Clone(n.procs), func(ch *child) bool {
		return ch.prog.Group != group || ch.gone
	})
	if len(members) == 0 {
		return
	}
	n.w.tell(n, "removes %s", group)
	for _, ch := range members {
		n.stop(ch, cluster.OriginNode)
	}
	n.removeWhenStopped(members, away, n.w.now+removeLimit)
}

func (n *Node) removeWhenStopped(members []*child, away, until time.Duration) {
	n.afterwards(100*time.Millisecond, func() {
		switch {
		case !slices.ContainsFunc(members, func(ch *child) bool { return !ch.info.State.IsStopped() }):
			members = slices.DeleteFunc(members, func(ch *child) bool { return ch.gone }) // by another update
			for _, ch := range members {
				ch.gone = true
				ch.gen++
			}
			for _, ch := range members {
				n.forgetStart(n, ch.info.Namespec())
				n.step(cluster.LocalRemoved{Namespec: ch.info.Namespec()})
			}
			n.afterwards(away, func() { n.add(members) })
		case n.w.now < until: // else a client has started them again
			n.removeWhenStopped(members, away, until)
		}
	})
}

func (n *Node) add(members []*child) {
	for _, ch := range members {
		n.w.tell(n, "adds %s", ch.info.Namespec())
		*ch = child{prog: ch.prog, gen: ch.gen + 1, info: n.unstarted(ch.prog)}
		n.step(cluster.LocalProcess{Info: ch.info})
	}
}

// forgetStart: no start waits for a process that is not configured any more, even if the order for that is still on its way.
func (n *Node) forgetStart(on *Node, ns process.Namespec) {
	delete(n.started, place{Namespec: ns, on: on.id.Identifier})
}

// afterwards does something later in this run of the node, or when it thaws.
func (n *Node) afterwards(d time.Duration, do func()) {
	run := n.run
	n.w.after(d, func() {
		switch {
		case n.core == nil || n.run != run:
		case n.frozen:
			n.held = append(n.held, do)
		default:
			do()
		}
	})
}

// updates has groups updated amid half of the stories, on one node or on all.
func (p *plan) updates(rnd *rand.Rand) {
	if rnd.IntN(2) == 0 {
		return
	}
	for range 1 + rnd.IntN(8) {
		nick := pick(rnd, p.cfg.Nodes...)
		group := p.cfg.Programs[rnd.IntN(len(p.cfg.Programs))].Group
		all := rnd.IntN(2) == 0
		away := time.Duration(rnd.IntN(3)) * time.Duration(rnd.Int64N(int64(4*time.Second)))
		a := act{
			pause: time.Duration(rnd.Int64N(int64(3 * time.Second))),
			text:  fmt.Sprintf("update of %s on %s (on all nodes: %v), which is away for %s", group, nick, all, away),
			do: func(w *World) error {
				for _, n := range w.nodes {
					if all || n.label == nick {
						n.Update(group, away)
					}
				}
				return nil
			},
		}
		p.acts = slices.Insert(p.acts, rnd.IntN(len(p.acts)+1), a)
	}
}

// checkReferences: a core remembers nothing about a process, an application or a node that does not exist any more.
func (n *Node) checkReferences() {
	saved := n.core.Save(n.clock())
	if unknown := saved.Prune(); len(unknown) > 0 {
		n.w.violate("%s still refers to %q, which do not exist any more", n.label, unknown)
	}
}
