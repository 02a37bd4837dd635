package cluster

import (
	"slices"
	"testing"

	"github.com/supvisors/supvisors/internal/process"
)

const twoProgramRules = `<application name="shop"><programs>
<program name="db"><start_sequence>1</start_sequence></program>
<program name="web"><start_sequence>1</start_sequence></program>
</programs></application>`

// findOrder returns the order with the given action and process among the latest effects.
func findOrder(t *testing.T, l *lab, action Action, name string) Order {
	t.Helper()
	for _, e := range l.effects {
		if s, ok := e.(Send); ok && s.Order.Action == action && s.Order.Namespec.String() == name {
			return s.Order
		}
	}
	t.Fatalf("no order to %s %s in %+v", action, name, l.effects)
	return Order{}
}

// TestRestartWithRefusedStop checks that the restart of an application starts the processes that it has stopped, even
// if another process keeps running.
func TestRestartWithRefusedStop(t *testing.T) {
	l := operation(t, twoProgramRules, nil, "shop:db", "shop:web")
	l.process("n2", "shop:db", process.Starting, process.Running)
	l.process("n3", "shop:web", process.Starting, process.Running)
	l.ask(RestartApplication{Name: "shop"})
	l.step(OrderFailed{Order: findOrder(t, l, StopProcess, "shop:web"), Reason: "refused"})
	l.process("n2", "shop:db", process.Stopping, process.Stopped)
	findOrder(t, l, StartProcess, "shop:db")
}

// TestStartForEarlierRun checks that a node refuses a start from a sender that has not noticed its restart.
func TestStartForEarlierRun(t *testing.T) {
	l := operation(t, twoProgramRules, nil, "shop:db")
	l.ask(StartProcesses{Namespec: "shop:db"})
	o := findOrder(t, l, StartProcess, "shop:db")
	for epoch, want := range map[string]Effect{
		o.To + "#1": Execute{ID: 1, Order: o},
		o.To + "#2": Refuse{ID: 1, Reason: "the instance was restarted"},
	} {
		l.c.self.epoch = epoch
		if effects := l.step(OrderReceived{ID: 1, Order: o}); !slices.Contains(effects, want) {
			t.Errorf("epoch %s: got %+v, want %+v", epoch, effects, want)
		}
	}
}
