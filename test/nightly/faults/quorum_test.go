package faults

import (
	"fmt"
	"slices"
	"syscall"
	"testing"
	"time"
)

// TestQuorum takes the owner of a process under QUORUM away, twice. The kernel never has two copies, and another node takes over each time.
func TestQuorum(t *testing.T) {
	type fault struct{ strike, mend func(*hub, *world, int) }
	faults := map[string]fault{
		"halted": {func(_ *hub, w *world, at int) { w.nodes[at].Signal(syscall.SIGSTOP) }, func(_ *hub, w *world, at int) { w.nodes[at].Signal(syscall.SIGCONT) }},
		"killed": {func(_ *hub, w *world, at int) { w.kill(w.nodes[at]) }, func(_ *hub, w *world, at int) { w.boot(w.nodes[at]) }},
	}
	for _, c := range cuts {
		faults[c.name] = fault{func(n *hub, w *world, at int) { w.must(c.cut(n, at)) }, func(n *hub, w *world, at int) { w.must(c.heal(n, at)) }}
	}
	for name, f := range faults {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			n, p := newHub(t, 3)
			p.extra = "[program:radar]\ncommand=@SELF@ play stay 60000\nautostart=false\nstartsecs=0\nstopwaitsecs=2\n" // only SIGKILL ends it
			p.rules = `<application name="radar"><start_sequence>1</start_sequence><partition_policy>QUORUM</partition_policy>
<programs><program name="radar"><reference>any</reference><start_sequence>1</start_sequence></program></programs></application>`
			w := newWorld(t, 3, p)
			w.boot(w.nodes...)
			var owner alive
			moves := func() string {
				runs := w.radar()
				if runs.pid == 0 || runs.node == owner.node {
					return fmt.Sprint("there is ", runs)
				}
				owner = runs
				return ""
			}
			w.until("it runs", moves)
			for range 2 {
				w.until("all nodes know its owner", func() string { return w.knowOwner(owner) })
				at, began := slices.Index(w.nodes, w.node(owner.node)), time.Now()
				f.strike(n, w, at)
				w.until("another node runs it", moves)
				t.Logf("%v runs %s after the fault", owner, time.Since(began))
				f.mend(n, w, at)
				w.stays(8*time.Second, "the new owner keeps it", func() string {
					if runs := w.radar(); runs != owner {
						return fmt.Sprint("there is ", runs)
					}
					return ""
				})
			}
			w.shut()
		})
	}
}

// radar returns the copy that the kernel has, if any. A look at all processes takes time, so two copies count only if the next look has them too.
func (w *world) radar() (runs alive) {
	w.t.Helper()
	var copies []alive
	for range 2 {
		if copies = slices.DeleteFunc(w.processes(), func(a alive) bool { return a.namespec != "radar:radar" }); len(copies) == 0 {
			return runs
		} else if len(copies) == 1 {
			return copies[0]
		}
	}
	w.t.Fatalf("it runs twice: %v", copies)
	return runs
}

// knowOwner tells which node does not name the owner, or is not in operation.
func (w *world) knowOwner(owner alive) string {
	for _, h := range w.nodes {
		var state modes
		var owners []struct {
			Node string `xmlrpc:"node"`
		}
		if h.Call(&state, "supvisors.get_supvisors_state") != nil || state.State != "OPERATION" ||
			h.Call(&owners, "ops.owners") != nil || len(owners) != 1 || owners[0].Node != owner.node {
			return fmt.Sprintf("%s is in %s and has %v", h.name, state.State, owners)
		}
	}
	return ""
}
