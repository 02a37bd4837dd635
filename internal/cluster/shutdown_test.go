package cluster

import (
	"fmt"
	"testing"

	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/process"
)

const endingRules = `<application name="shop"><running_failure_strategy>RESTART_PROCESS</running_failure_strategy><programs>
	<program name="db"><start_sequence>1</start_sequence></program><program name="web"><start_sequence>2</start_sequence></program>
	<program name="own"/></programs></application>`

// end stops a process on n2, either because the node shuts down or at a user's request.
func (l *lab) end(namespec string, byNode bool, states ...process.State) {
	for _, s := range states {
		info := *l.proc(namespec).infos[l.c.byID["n2"]]
		info.State, info.EndsWithNode = s, byNode
		l.delta("n2", Delta{Process: &info})
	}
}

// TestEndOfNode checks that the programs of a node that shuts down are started elsewhere, in sequence order, as
// soon as they have stopped. No program is started on that node.
func TestEndOfNode(t *testing.T) {
	l := operation(t, endingRules, nil, "shop:db", "shop:web", "shop:own")
	for _, name := range []string{"shop:db", "shop:web", "shop:own"} {
		l.process("n2", name, process.Starting, process.Running)
	}
	l.delta("n2", Delta{Shutdown: &NodeShutdown{By: caller.Caller{User: "ann"}}})
	l.end("shop:web", true, process.Stopping, process.Stopped)
	l.wantOrders() // The repair waits for db, which is earlier in the sequence and has yet to stop.
	l.end("shop:own", false, process.Stopping, process.Stopped)
	l.wantOrders()
	l.end("shop:db", true, process.Stopping)
	l.wantOrders() // The process must not run twice.
	l.end("shop:db", true, process.Stopped)
	l.wantOrders("start_process shop:db on n1")
	l.process("n1", "shop:db", process.Starting, process.Running)
	l.wantOrders("start_process shop:web on n1")
	if e := l.c.View().Instance("n2").Shutdown; e == nil || e.By.User != "ann" {
		t.Errorf("n2 ends by %+v", e)
	}
	if p := l.proc("shop:own"); len(l.c.lost) > 0 || p.displayState() != process.Stopped {
		t.Errorf("what a user has stopped is %s, and lost are %v", p.displayState(), l.c.lostNames())
	}
}

// TestStartElsewhere checks that a start is tried on all nodes, and that the final error has each node's
// reason.
func TestStartElsewhere(t *testing.T) {
	l := operation(t,
		`<application name="shop"><programs><program name="db"><identifiers>n2,n3,n1</identifiers><start_sequence>1</start_sequence></program>
		</programs></application>`, nil, "shop:db")
	l.ask(StartApplication{Name: "shop", Wait: true})
	l.wantOrders("start_process shop:db on n2")
	l.step(OrderFailed{
		Order:  Order{To: "n2", Term: 1, Action: StartProcess, Namespec: process.ParseNamespec("shop:db")},
		Reason: "starts are held back",
	})
	l.wantOrders("start_process shop:db on n3")
	l.process("n3", "shop:db", process.Starting)
	l.step(PeerLeft{Identifier: "n3", Reason: "gone"})
	l.wantOrders("start_process shop:db on n1")
	info := *l.proc("shop:db").infos[l.c.self]
	info.State = process.Starting
	l.info("n1", info)
	info.State, info.SpawnErr = process.Fatal, "Exited too quickly"
	l.info("n1", info)
	l.wantOrders()
	f := l.proc("shop:db").forced
	if f == nil || f.Reason != "" ||
		f.Detail != "n2: starts are held back; n3: the instance was lost; n1: Exited too quickly" {
		t.Errorf("%+v", f)
	}
	if got := l.answer(l.asked); got != "NOT_RUNNING: shop" {
		t.Errorf("the answer is %s", got)
	}
}

// TestLostWhileWaiting checks that starts queued for a node are placed elsewhere when that node is lost.
func TestLostWhileWaiting(t *testing.T) {
	names := make([]string, maxOrdersInFlight+8)
	for i := range names {
		names[i] = fmt.Sprintf("shop:work_%02d", i)
	}
	l := operation(t,
		`<application name="shop"><programs><program pattern="work_"><identifiers>n3,n1</identifiers><start_sequence>1</start_sequence>
		<required>true</required></program></programs></application>`, nil, names...)
	l.ask(StartApplication{Name: "shop", Wait: true})
	if got := len(l.orders()); got != maxOrdersInFlight {
		t.Fatalf("%d orders", got)
	}
	l.step(PeerLeft{Identifier: "n3", Reason: "gone"})
	for _, name := range names {
		l.process("n1", name, process.Starting, process.Running)
	}
	if got := l.answer(l.asked); got != "true" {
		t.Errorf("%s", got)
	}
}

// db returns the status of shop:db in the given state, as n2 would report it.
func (l *lab) db(s process.State, returns bool) *ProcessInfo {
	info := *l.proc("shop:db").infos[l.c.byID["n2"]]
	info.State, info.WillRestart = s, returns
	return &info
}

// TestLossAmidRestart checks that a process counts as lost if its node disappears during a restart of the
// process. A process that was meant to stay stopped does not.
func TestLossAmidRestart(t *testing.T) {
	for name, c := range map[string]struct {
		then   func(*lab)
		orders []string
	}{
		"lost while it stops": {(*lab).loseN2, []string{"start_process shop:db on n1"}},
		"lost when it has stopped": {func(l *lab) {
			l.delta("n2", Delta{Process: l.db(process.Stopped, true)})
			l.loseN2()
		}, []string{"start_process shop:db on n1"}},
		"shut down": {func(l *lab) {
			l.delta("n2", Delta{Shutdown: &NodeShutdown{}})
			l.delta("n2", Delta{Process: l.db(process.Stopping, false)})
			l.wantOrders()
			l.delta("n2", Delta{Process: l.db(process.Stopped, false)})
		}, []string{"start_process shop:db on n1"}},
		"stopped by a user, then lost": {func(l *lab) {
			l.delta("n2", Delta{Process: l.db(process.Stopping, false)})
			l.loseN2()
		}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			l := operation(t, endingRules, nil, "shop:db", "shop:web")
			l.process("n1", "shop:web", process.Starting, process.Running)
			l.process("n2", "shop:db", process.Starting, process.Running)
			l.delta("n2", Delta{Process: l.db(process.Stopping, true)})
			l.wantOrders()
			c.then(l)
			l.wantOrders(c.orders...)
		})
	}
}

// TestStopAmidRestart checks that a stop request cancels a restart that the node has begun.
func TestStopAmidRestart(t *testing.T) {
	l := operation(t, endingRules, nil, "shop:db")
	l.process("n2", "shop:db", process.Starting, process.Running)
	l.delta("n2", Delta{Process: l.db(process.Stopping, true)})
	l.ask(StopApplication{Name: "shop"})
	l.wantOrders("stop_process shop:db on n2")
	l.delta("n2", Delta{Process: l.db(process.Stopping, false)})
	if l.delta("n2", Delta{Process: l.db(process.Stopped, false)}); l.c.stopper.isBusy() {
		t.Error("the stop has not ended")
	}
}
