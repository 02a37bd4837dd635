package faults

import (
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"
)

// TestHalted: a daemon is halted until the others run its programs too, as by the snapshot of a virtual machine. When it goes on, these copies end, though
// the user of this cluster solves conflicts. The programs that ran all the time stay.
func TestHalted(t *testing.T) {
	for _, c := range []struct{ who, option string }{
		{who: "Master"}, {who: "other"},
		{who: "Master", option: "node_timeout=1"}, {who: "other", option: "node_timeout=1"},
	} {
		t.Run(strings.TrimSpace(c.who+" "+c.option), func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, 3, plan{options: "conciliation_strategy=USER\n" + c.option})
			victim, plain, _ := w.three()
			if c.who == "other" {
				victim = plain
			}
			rest := w.busy(victim)
			if c.option != "" {
				// Copies that start within 2 s of each other count as equally old, and the user may have to choose.
				w.calm(2 * time.Second)
			}
			before := w.on(victim)
			victim.Signal(syscall.SIGSTOP)
			w.until("the others run its programs", func() string {
				elsewhere := strings.Join(w.programs(rest...), " ")
				for _, a := range before {
					if !strings.Contains(elsewhere, a.namespec+"@") {
						return a.namespec + " is not there"
					}
				}
				return ""
			})
			victim.Signal(syscall.SIGCONT)
			w.settled()
			if after := w.on(victim); len(before) == 0 || !slices.Equal(after, before) {
				t.Errorf("%v ran on %s, and %v does now", before, victim.name, after)
			}
			w.shut()
		})
	}
}

// on returns the programs of a node as the system has them.
func (w *world) on(h *host) []alive {
	list := slices.DeleteFunc(w.processes(), func(a alive) bool { return a.namespec == "" || a.node != h.name })
	slices.SortFunc(list, func(a, b alive) int { return a.pid - b.pid })
	return list
}
