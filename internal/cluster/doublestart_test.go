package cluster

import (
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// TestDoubles checks that only one copy stays if two nodes start a process at the same moment. The rule does
// not apply if the Master resolves conflicts, or if the starts were not simultaneous.
func TestDoubles(t *testing.T) {
	starting, running := []process.State{process.Starting}, []process.State{process.Starting, process.Running}
	for _, c := range []struct {
		name      string
		on, other string // The local node starts shop:db on the first node, and a peer on the second.
		states    []process.State
		pause     time.Duration
		strategy  rules.ConciliationStrategy
		stops     bool
	}{
		{"while it starts", "n3", "n2", starting, 0, rules.ConciliationUser, true},
		{"when it has just started", "n3", "n2", running, 0, rules.ConciliationUser, true},
		{"later", "n3", "n2", running, 2 * doubleStartWindow, rules.ConciliationUser, false},
		{"the other one ends", "n2", "n3", starting, 0, rules.ConciliationUser, false},
		{"the Master ends one", "n3", "n2", starting, 0, rules.Senicide, false},
	} {
		text := `<application name="shop"><programs><program name="db"><identifiers>` + c.on +
			`</identifiers></program></programs></application>`
		l := slave(t, text, func(cfg *Config) { cfg.Conciliation = c.strategy }, "shop:db")
		l.ask(StartProcesses{Namespec: "shop:db", Wait: true})
		l.wantOrders("start_process shop:db on " + c.on)
		l.process(c.on, "shop:db", c.states...)
		l.now = l.now.Add(c.pause)
		l.process(c.other, "shop:db", process.Starting)
		if !c.stops {
			if got := l.orders(); len(got) > 0 {
				t.Errorf("%s: orders %q", c.name, got)
			}
			continue
		}
		l.wantOrders("stop_process shop:db on " + c.on)
		l.process(c.on, "shop:db", process.Stopping, process.Stopped)
		l.wantOrders()
		l.process(c.other, "shop:db", process.Running)
		if l.wantOrders(); l.c.hasJobs() {
			t.Errorf("%s: there are jobs left", c.name)
		}
	}
}

// TestQuickerStart checks that a start rejected as already started waits for the outcome of the other node's
// start.
func TestQuickerStart(t *testing.T) {
	l := operation(t, shopRules, nil, "shop:db")
	l.ask(StartProcesses{Namespec: "shop:db", Wait: true})
	l.step(OrderFailed{
		Order:          Order{Action: StartProcess, Namespec: process.ParseNamespec("shop:db"), To: "n1"},
		Reason:         "shop:db: " + process.ErrAlreadyStarted.Error(),
		AlreadyStarted: true,
	})
	if p := l.proc("shop:db"); p.displayState() != process.Stopped {
		t.Errorf("shop:db is %s", p.displayState())
	}
	l.process("n1", "shop:db", process.Starting, process.Running)
	if got := l.answer(l.asked); got != "true" {
		t.Errorf("answer %s", got)
	}
}
