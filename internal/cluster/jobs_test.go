package cluster

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/cluster/plan"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// onFirst is a rule that allows shop:db only on n1.
const onFirst = `<application name="shop"><programs><program name="db"><identifiers>n1</identifiers><start_sequence>1</start_sequence></program></programs></application>`

// TestDeadlines checks that each wait has a deadline, and that the error names the event that did not arrive.
func TestDeadlines(t *testing.T) {
	const secs = time.Second
	start := func(l *lab) { l.ask(StartApplication{Name: "shop", Wait: true}) }
	stop := func(l *lab) {
		l.process("n1", "shop:db", process.Starting, process.Running)
		l.ask(StopProcesses{Namespec: "shop:db", Wait: true})
	}
	for _, c := range []struct {
		name   string
		begin  func(*lab)
		states []process.State // The node reports these states after the request.
		limit  time.Duration   // limit is the expected timeout after the last state.
		reason string
		shown  process.State
	}{
		{"no STARTING", start, nil, orderMargin, "process STARTING event not received in time", process.Fatal},
		{"no RUNNING", start, []process.State{process.Starting}, 1*secs + orderMargin,
			"process RUNNING event not received in time", process.Fatal},
		{"no RUNNING after BACKOFF", start, []process.State{process.Starting, process.Backoff}, 1*secs + orderMargin,
			"process RUNNING event not received in time", process.Fatal},
		{"no STOPPING", stop, nil, orderMargin, "process STOPPING event not received in time", process.Stopped},
		{"no STOPPED", stop, []process.State{process.Stopping}, 10*secs + orderMargin,
			"process STOPPED event not received in time", process.Stopped},
	} {
		t.Run(c.name, func(t *testing.T) {
			l := operation(t, onFirst, nil, "shop:db")
			c.begin(l)
			l.wait(2 * secs) // The following events reset the deadline.
			l.process("n1", "shop:db", c.states...)
			from := l.now
			if c.states == nil {
				from = from.Add(-2 * secs)
			}
			at, ok := l.c.Deadline()
			if !ok || at.Sub(from) != c.limit {
				t.Fatalf("deadline in %s, want %s", at.Sub(from), c.limit)
			}
			l.wait(at.Sub(l.now) - 1)
			if p := l.proc("shop:db"); p.forced != nil || l.answer(l.asked) != "pending" {
				t.Fatalf("given up too early: %s", p.forced.Reason)
			}
			l.wait(1)
			if p := l.proc("shop:db"); p.forced == nil || p.forced.Reason != c.reason || p.displayState() != c.shown {
				t.Errorf("%+v", p.forced)
			}
			if l.c.hasJobs() || l.answer(l.asked) == "pending" {
				t.Error("the job goes on")
			}
			if _, ok := l.c.Deadline(); ok {
				t.Error("there is still a deadline")
			}
			// A new event from the process clears the forced state.
			l.process("n1", "shop:db", process.Starting, process.Running)
			if p := l.proc("shop:db"); p.forced != nil || p.displayState() != process.Running {
				t.Errorf("still shown %s", p.displayState())
			}
		})
	}
}

// TestNoDeadline checks that an idle node needs no Timer event.
func TestNoDeadline(t *testing.T) {
	l := operation(t, shopRules, nil, "shop:db")
	if at, ok := l.c.Deadline(); ok {
		t.Errorf("deadline in %s", at.Sub(l.now))
	}
}

// TestDeadlinesOfSynchronization checks the deadlines for synchro_timeout, the minimum wait with CORE, and a
// handshake.
func TestDeadlinesOfSynchronization(t *testing.T) {
	l := newLab(t, "", func(cfg *Config) {
		cfg.Sync, cfg.SyncTimeout, cfg.Core = SyncOptions{rules.SyncTimeout: true,
			rules.SyncCore: true}, 30*time.Second, []string{"n3"}
	})
	want := func(d time.Duration) {
		t.Helper()
		if at, ok := l.c.Deadline(); !ok || at.Sub(labStart) != d {
			t.Errorf("deadline at %s, want %s", at.Sub(labStart), d)
		}
	}
	want(minSynchro)
	l.step(PeerJoined{Identity: Identity{Identifier: "n2", Nick: "n2"}})
	want(handshakeTimeout)
	l.wait(handshakeTimeout)
	want(minSynchro)
	l.wait(minSynchro - handshakeTimeout)
	want(30 * time.Second) // The wait for CORE has expired without changing the state.
	l.wait(15 * time.Second)
	l.wantState(Operation)
}

const waitExitRules = `<application name="base"><programs>
	<program name="migrate"><start_sequence>1</start_sequence><wait_exit>true</wait_exit><required>true</required></program>
	<program name="db"><start_sequence>2</start_sequence></program></programs></application>`

// TestWaitExit checks that the next sequence number waits, up to WaitExitLimit, for an expected exit.
func TestWaitExit(t *testing.T) {
	for _, c := range []struct {
		name   string
		states []process.State
		expect bool // expect is true if the exit is an expected one.
		limit  time.Duration
		wait   time.Duration
		orders []string
		busy   bool
	}{
		{"it runs", []process.State{process.Starting, process.Running}, true, 0, 24 * time.Hour, nil, true},
		{"it has ended", []process.State{process.Starting, process.Running, process.Exited}, true, 0, 0,
			[]string{"start_process base:db on n1"}, true},
		{"it has ended badly", []process.State{process.Starting, process.Running, process.Exited}, false, 0, 0, nil,
			false},
		{"it does not end", []process.State{process.Starting, process.Running}, true, time.Minute, time.Minute, nil,
			false},
		{"it still may end", []process.State{process.Starting, process.Running}, true, time.Minute, time.Minute - 1,
			nil, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			l := operation(t, waitExitRules, func(cfg *Config) { cfg.WaitExitLimit = c.limit }, "base:migrate",
				"base:db")
			l.ask(StartApplication{Name: "base"})
			for _, s := range c.states {
				info := *l.proc("base:migrate").infos[l.c.self]
				info.State, info.Expected = s, s != process.Exited || c.expect
				info.Now++
				l.info("n1", info)
			}
			if c.wait > 0 {
				l.wait(c.wait)
			}
			if got := l.orders(); !slices.Equal(got, c.orders) || l.c.starter.isBusy() != c.busy {
				t.Errorf("orders %v, busy %v", got, l.c.starter.isBusy())
			}
			if p := l.proc("base:migrate"); p.state == process.Running && p.displayState() != process.Running {
				t.Errorf("it runs and is shown %s", p.displayState())
			}
		})
	}
	// A start of the single process does not wait for its exit.
	l := operation(t, waitExitRules, nil, "base:migrate", "base:db")
	l.ask(StartProcesses{Namespec: "base:migrate", Wait: true})
	l.process("n1", "base:migrate", process.Starting, process.Running)
	if got := l.answer(l.asked); got != "true" {
		t.Errorf("%s", got)
	}
}

// TestStartingFailures checks the effect of a failed start on the rest of the application.
func TestStartingFailures(t *testing.T) {
	const text = `<application name="shop"><starting_failure_strategy>STRATEGY</starting_failure_strategy><programs>
		<program name="a"><start_sequence>1</start_sequence></program>
		<program name="b"><start_sequence>2</start_sequence><required>REQUIRED</required></program>
		<program name="c"><start_sequence>3</start_sequence></program></programs></application>`
	for _, c := range []struct {
		strategy, required string
		orders             []string
	}{
		{"ABORT", "true", nil},
		{"STOP", "true", []string{"stop_process shop:a on n1"}},
		{"CONTINUE", "true", []string{"start_process shop:c on n1"}},
		{"ABORT", "false", []string{"start_process shop:c on n1"}},
		{"STOP", "false", []string{"start_process shop:c on n1"}},
	} {
		l := operation(t, strings.NewReplacer("STRATEGY", c.strategy, "REQUIRED", c.required).Replace(text), nil,
			"shop:a", "shop:b", "shop:c")
		l.ask(StartApplication{Name: "shop"})
		l.process("n1", "shop:a", process.Starting, process.Running)
		l.failStart("shop:b")
		if got := l.orders(); !slices.Equal(got, c.orders) {
			t.Errorf("%s, required %s: orders %v, want %v", c.strategy, c.required, got, c.orders)
		}
	}
}

// TestStartGroup checks that a job waits for a process that is already up, skips one that is stopping, and
// fails one for which no node is available.
func TestStartGroup(t *testing.T) {
	text := `<application name="shop"><programs>
		<program name="up"><start_sequence>1</start_sequence></program>
		<program name="down"><start_sequence>1</start_sequence></program>
		<program name="lost"><identifiers>n9</identifiers><start_sequence>1</start_sequence></program>
		<program name="next"><start_sequence>2</start_sequence></program></programs></application>`
	names := []string{"shop:up", "shop:down", "shop:lost", "shop:next"}
	l := operation(t, text, nil, names...)
	l.process("n3", "shop:up", process.Starting)
	l.process("n2", "shop:down", process.Starting, process.Running, process.Stopping)
	for _, start := range l.c.newWholeTickets(l.app("shop"), rules.Config, Cause{Kind: ByRequest}) {
		l.c.issue(start)
	}
	l.step(Timer{})
	l.wantOrders()
	if p := l.proc("shop:lost"); p.displayState() != process.Fatal || p.forced.Reason != "No resource available" {
		t.Errorf("shop:lost is %s", p.displayState())
	}
	l.process("n3", "shop:up", process.Running)
	l.wantOrders("start_process shop:next on n1")
}

// TestSequences checks that applications and their processes start in ascending and stop in descending sequence
// order.
func TestSequences(t *testing.T) {
	text := `
<application name="first"><start_sequence>1</start_sequence><programs>
	<program name="a"><start_sequence>1</start_sequence></program><program name="b"><start_sequence>2</start_sequence></program>
	<program name="extra"/></programs></application>
<application name="second"><start_sequence>2</start_sequence><stop_sequence>0</stop_sequence><programs>
	<program name="a"><start_sequence>1</start_sequence><stop_sequence>5</stop_sequence></program>
	<program name="b"><start_sequence>2</start_sequence></program></programs></application>`
	names := []string{"first:a", "first:b", "first:extra", "second:a", "second:b", "loose"}
	l := newLab(t, text, nil, names...)
	l.join("n2", names...)
	l.join("n3", names...)
	for i, name := range []string{"first:a", "first:b", "second:a", "second:b"} {
		l.wantOrders("start_process " + name + " on n1")
		if v := l.c.View(); v.Starts != 4-i || v.Stops != 0 {
			t.Errorf("%s: %d starts, %d stops to come", name, v.Starts, v.Stops)
		}
		l.process("n1", name, process.Starting, process.Running)
	}
	l.wantState(Operation)
	l.process("n1", "first:extra", process.Starting, process.Running)
	l.process("n1", "loose", process.Starting, process.Running)
	l.ask(Shutdown{})
	left := len(names)
	for _, group := range [][]string{{"first:b"}, {"first:a"}, {"first:extra"}, {"loose", "second:a"}, {"second:b"}} {
		var want []string
		for _, name := range group {
			want = append(want, "stop_process "+name+" on n1")
		}
		l.wantOrders(want...)
		if v := l.c.View(); v.Starts != 0 || v.Stops != left {
			t.Errorf("%s: %d starts, %d stops to come, want %d", group, v.Starts, v.Stops, left)
		}
		for _, name := range group {
			l.process("n1", name, process.Stopping, process.Stopped)
		}
		left -= len(group)
	}
	if v := l.c.View(); v.Starts != 0 || v.Stops != 0 {
		t.Errorf("%d starts, %d stops to come at the end", v.Starts, v.Stops)
	}
	l.peerModes("n2", l.modes(ShuttingDown, "n1"))
	l.peerModes("n3", l.modes(ShuttingDown, "n1"))
	l.wantState(Final)
}

// TestLostNodeInSequence checks that a start on a lost node is a starting failure, and that the sequence
// continues.
func TestLostNodeInSequence(t *testing.T) {
	text := `<application name="shop"><running_failure_strategy>RESTART_PROCESS</running_failure_strategy><programs>
		<program name="a"><identifiers>n3</identifiers><start_sequence>1</start_sequence></program>
		<program name="b"><start_sequence>2</start_sequence></program></programs></application>`
	l := operation(t, text, nil, "shop:a", "shop:b")
	l.ask(StartApplication{Name: "shop", Wait: true})
	l.process("n3", "shop:a", process.Starting)
	l.step(PeerLeft{Identifier: "n3", Reason: "gone"})
	l.wantOrders("start_process shop:b on n1")
	if len(l.c.lost) != 0 || l.c.failures.isBusy() {
		t.Error("the running failure strategy is applied as well")
	}
	// A stop on a lost node ends too.
	l = operation(t, text, nil, "shop:a", "shop:b")
	l.process("n3", "shop:a", process.Starting, process.Running)
	l.ask(StopProcesses{Namespec: "shop:a", Wait: true})
	l.step(PeerLeft{Identifier: "n3", Reason: "gone"})
	if got := l.answer(l.asked); got != "true" || len(l.orders()) != 0 {
		t.Errorf("%s, %v", got, l.orders())
	}
}

// TestLostNodeBeforeStart checks that a start moves to another node, repeatedly if necessary, if its node is
// lost before the start begins.
func TestLostNodeBeforeStart(t *testing.T) {
	l := operation(t, `<application name="shop"><programs>
		<program name="a"><identifiers>n3,n2,n1</identifiers><start_sequence>1</start_sequence><required>true</required></program>
		<program name="b"><start_sequence>2</start_sequence></program></programs></application>`, nil, "shop:a",
		"shop:b")
	l.ask(StartApplication{Name: "shop", Wait: true})
	o := l.effects[slices.IndexFunc(l.effects, func(e Effect) bool { _, ok := e.(Send); return ok })].(Send).Order
	l.step(OrderFailed{Order: o, Reason: "connection refused", Lost: true})
	l.wantOrders()
	if p := l.proc("shop:a"); p.forced != nil {
		t.Errorf("shop:a is %s before anybody misses the node", p.displayState())
	}
	l.step(PeerLeft{Identifier: "n3", Reason: "gone"})
	l.wantOrders("start_process shop:a on n2")
	l.step(PeerLeft{Identifier: "n2", Reason: "gone"})
	l.wantOrders("start_process shop:a on n1")
	l.process("n1", "shop:a", process.Starting, process.Running)
	l.wantOrders("start_process shop:b on n1")

	// The start times out if gossip still sees the unreachable node.
	l = operation(t, onFirst, nil, "shop:db")
	l.ask(StartProcesses{Namespec: "shop:db", Wait: true})
	l.step(OrderFailed{
		Order:  Order{To: "n1", Action: StartProcess, Namespec: process.ParseNamespec("shop:db")},
		Reason: "timeout",
		Lost:   true,
	})
	l.wait(orderMargin)
	if p := l.proc("shop:db"); p.displayState() != process.Fatal || l.answer(l.asked) == "pending" {
		t.Errorf("shop:db is %s, answer %s", p.displayState(), l.answer(l.asked))
	}
}

// TestRemovedInSequence checks that a program removed from the configuration does not block its sequence.
func TestRemovedInSequence(t *testing.T) {
	ns := process.ParseNamespec("shop:db")
	l := operation(t, shopRules, nil, "shop:db", "shop:web")
	l.ask(StartApplication{Name: "shop", Wait: true})
	l.step(LocalRemoved{Namespec: ns})
	l.wantOrders("start_process shop:web on n1")

	l = operation(t, shopRules, nil, "shop:db")
	l.process("n1", "shop:db", process.Starting, process.Running)
	l.ask(RestartProcesses{Namespec: "shop:db", Wait: true})
	l.c.failures.addProcess(l.proc("shop:db"))
	l.c.failures.addStop(l.app("shop"))
	l.delta("n2", Delta{Removed: &ns})
	l.delta("n3", Delta{Removed: &ns})
	l.step(LocalRemoved{Namespec: ns})
	if l.answer(l.asked) == "pending" || l.c.hasJobs() || len(l.c.starter.jobs) != 0 {
		t.Errorf("something is left of it: %v", l.effects)
	}
}

// TestOrderFailed checks that a rejected order fails its command, unless the node reports that the process is
// changing as requested.
func TestOrderFailed(t *testing.T) {
	fail := func(l *lab, o Order, reason string) { l.step(OrderFailed{Order: o, Reason: reason}) }
	l := operation(t, onFirst, nil, "shop:db")
	l.ask(StartProcesses{Namespec: "shop:db", Wait: true})
	o := l.effects[slices.IndexFunc(l.effects, func(e Effect) bool { _, ok := e.(Send); return ok })].(Send).Order
	other := o
	other.To = "n3"
	fail(l, other, "not about this one")
	if !l.c.starter.isBusy() {
		t.Fatal("failed by an order to another node")
	}
	fail(l, o, "BAD_NAME: shop:db")
	if p := l.proc("shop:db"); p.displayState() != process.Fatal || p.forced.Reason != "BAD_NAME: shop:db" ||
		l.answer(l.asked) == "pending" {
		t.Errorf("shop:db is %s, answer %s", p.displayState(), l.answer(l.asked))
	}
	fail(l, o, "once more") // This failure arrives after the process has begun to start.

	l = operation(t, shopRules, nil, "shop:db")
	l.ask(StartProcesses{Namespec: "shop:db", Wait: true})
	l.process("n1", "shop:db", process.Starting)
	fail(l, o, "ALREADY_STARTED: shop:db")
	if p := l.proc("shop:db"); p.forced != nil || !l.c.starter.isBusy() {
		t.Errorf("shop:db is %s", p.displayState())
	}
	l.process("n1", "shop:db", process.Running)
	if got := l.answer(l.asked); got != "true" {
		t.Errorf("%s", got)
	}

	l.ask(StopProcesses{Namespec: "shop:db", Wait: true})
	o.Action = StopProcess
	fail(l, o, "connection refused")
	if p := l.proc("shop:db"); p.displayState() != process.Running ||
		l.answer(l.asked) != "STILL_RUNNING: processes=['shop:db']" {
		t.Errorf("shop:db is %s, answer %s", p.displayState(), l.answer(l.asked))
	}
}

// TestStartedElsewhere checks that a start does not fail if the process has come up on another node in the
// meantime.
func TestStartedElsewhere(t *testing.T) {
	l := operation(t, shopRules, nil, "shop:db", "shop:web")
	l.ask(StartApplication{Name: "shop", Wait: true})
	l.process("n3", "shop:db", process.Starting, process.Running)
	l.wait(orderMargin)
	if p := l.proc("shop:db"); p.displayState() != process.Running {
		t.Errorf("shop:db is %s", p.displayState())
	}
	l.wantOrders("start_process shop:web on n1")
}

// TestPlans checks that a process has one ticket, which is the strongest, and one stop for each node.
func TestPlans(t *testing.T) {
	l := operation(t, shopRules, nil, "shop:db", "shop:web")
	db := l.proc("shop:db")
	for _, kind := range []plan.Kind{plan.Returned, plan.Failover, plan.Sequence} {
		l.c.issue(newTicket(db, kind, Cause{Kind: ByFailure}))
	}
	if tickets := slices.Collect(l.c.starter.tickets()); len(tickets) != 1 || tickets[0].Kind != plan.Failover {
		t.Errorf("got the tickets %+v, want one of the kind Failover", tickets)
	}
	l.process("n1", "shop:web", process.Starting, process.Running)
	l.process("n2", "shop:web", process.Starting, process.Running)
	l.c.stopProcess(l.proc("shop:web"), []*node{l.c.self}, false, Cause{Kind: ByFailure})
	l.c.stopApplication(l.app("shop"), false, Cause{Kind: ByFailure})
	if got := l.c.stopper.size(); got != 2 {
		t.Errorf("got %d stops, want 2", got)
	}
}

// TestStopping checks that stops and restarts wait for a process that is already stopping, without sending an
// order.
func TestStopping(t *testing.T) {
	down := func(t *testing.T) *lab {
		l := operation(t, shopRules, nil, "shop:db", "shop:web")
		l.process("n1", "shop:db", process.Starting, process.Running)
		l.process("n2", "shop:web", process.Starting, process.Running, process.Stopping)
		return l
	}
	for name, r := range map[string]Request{
		"stop":    StopApplication{Name: "shop", Wait: true},
		"restart": RestartApplication{Name: "shop", Wait: true},
	} {
		l := down(t)
		l.ask(r)
		l.wantOrders()
		l.process("n2", "shop:web", process.Stopped)
		l.wantOrders("stop_process shop:db on n1")
		l.process("n1", "shop:db", process.Stopping, process.Stopped)
		if name == "restart" {
			l.wantOrders("start_process shop:db on n1")
		} else if got := l.answer(l.asked); got != "true" {
			t.Errorf("%s", got)
		}
	}
	l := down(t)
	if got := l.ask(RestartProcesses{Namespec: "shop:web", Wait: true}); got != "pending" {
		t.Errorf("%s", got)
	}
	l.process("n2", "shop:web", process.Stopped)
	l.wantOrders("start_process shop:web on n1")
	l = down(t)
	if got := l.ask(StopProcesses{Namespec: "shop:web"}); got != "NOT_RUNNING: shop:web already stopped" {
		t.Errorf("%s", got)
	}
	// If the process never stops, the job continues without it.
	l = down(t)
	l.ask(StopApplication{Name: "shop", Wait: true})
	l.wait(10*time.Second + orderMargin)
	l.wantOrders("stop_process shop:db on n1")
}

// TestStopBeforeRestart checks that a restart waits until the whole application has stopped.
func TestStopBeforeRestart(t *testing.T) {
	l := operation(t, shopRules, nil, "shop:db", "shop:web")
	l.process("n1", "shop:db", process.Starting, process.Running)
	l.process("n2", "shop:web", process.Starting, process.Running)
	l.ask(StopApplication{Name: "shop"})
	l.wantOrders("stop_process shop:web on n2")
	l.ask(RestartApplication{Name: "shop", Wait: true})
	l.process("n2", "shop:web", process.Stopping, process.Stopped)
	l.wantOrders("stop_process shop:db on n1")
	l.process("n1", "shop:db", process.Stopping, process.Stopped)
	l.wantOrders("start_process shop:db on n1")
	l.process("n1", "shop:db", process.Starting, process.Running)
	l.process("n1", "shop:web", process.Starting, process.Running)
	if got := l.answer(l.asked); got != "true" {
		t.Errorf("%s", got)
	}
}

// TestOvertake checks that a repair does not wait for a user's start of another application, but a second such start
// does.
func TestOvertake(t *testing.T) {
	l := operation(t, waitExitRules+`<application name="shop"><programs>
		<program name="db"><start_sequence>1</start_sequence><running_failure_strategy>RESTART_PROCESS</running_failure_strategy></program></programs></application>
		<application name="other"><programs><program name="a"><start_sequence>1</start_sequence></program></programs></application>`,
		nil, "base:migrate", "base:db", "shop:db", "other:a")
	l.process("n3", "shop:db", process.Starting, process.Running)
	l.ask(StartApplication{Name: "base"})
	l.step(PeerLeft{Identifier: "n3", Reason: "gone"})
	l.wantOrders("start_process shop:db on n1")
	l.process("n1", "base:migrate", process.Starting)
	l.ask(StartApplication{Name: "other"})
	l.wantOrders()
	l.process("n1", "base:migrate", process.Running)
	l.wantOrders()
	l.process("n1", "shop:db", process.Starting, process.Running)
	l.wantOrders()
	l.process("n1", "base:migrate", process.Exited)
	l.wantOrders("start_process base:db on n1")
	l.process("n1", "base:db", process.Starting, process.Running)
	l.wantOrders("start_process other:a on n1")
}

// TestOrderHasAnEnd checks that a slow node rejects expired orders, judging by the sender's clock and not by
// its own.
func TestOrderHasAnEnd(t *testing.T) {
	l := operation(t, shopRules, nil, "shop:db")
	l.ask(StartProcesses{Namespec: "shop:db"})
	o := l.effects[slices.IndexFunc(l.effects, func(e Effect) bool { _, ok := e.(Send); return ok })].(Send).Order
	if want := l.c.self.monotonicAt(l.now) + orderMargin.Seconds(); o.Until != want {
		t.Errorf("it ends at %v, want %v", o.Until, want)
	}
	l = slave(t, shopRules, nil, "shop:db")
	l.delta("n2", Delta{Tick: &Tick{Mono: 5000}})
	o = Order{
		From:     "n2",
		To:       "n1",
		Term:     7,
		Action:   StartProcess,
		Namespec: process.ParseNamespec("shop:db"),
		Until:    5010,
	}
	taken := func() bool {
		l.step(OrderReceived{ID: 1, Order: o})
		return slices.ContainsFunc(l.effects, func(e Effect) bool { _, ok := e.(Execute); return ok })
	}
	l.wait(orderMargin)
	if !taken() {
		t.Error("refused in time")
	}
	l.wait(time.Millisecond)
	if taken() {
		t.Error("taken too late")
	}
	l.wait(30 * time.Second)
	if l.delta("n2", Delta{Tick: &Tick{Mono: 5005}}); taken() {
		t.Error("taken because of a tick that is as late")
	}
	// An order to read the rules has no expiry.
	o.Until = 0
	if !taken() {
		t.Error("refused without an end")
	}
}

// TestOrderAfterHalt checks that a node which was suspended rejects orders whose age it cannot determine.
func TestOrderAfterHalt(t *testing.T) {
	l := slave(t, shopRules, nil, "shop:db")
	o := Order{
		From:     "unheard",
		To:       "n1",
		Term:     7,
		Action:   StartProcess,
		Namespec: process.ParseNamespec("shop:db"),
		Until:    5010,
	}
	for _, c := range []struct {
		halted, since time.Duration
		taken         bool
	}{
		{0, 0, true},
		{30 * time.Second, 0, false},
		{0, tickPeriod, true},
	} {
		l.now = l.now.Add(c.halted)
		l.step(Timer{})
		l.now = l.now.Add(c.since)
		l.step(OrderReceived{ID: 1, Order: o})
		if taken := slices.Contains(l.effects, Effect(Execute{ID: 1, Order: o})); taken != c.taken {
			t.Errorf("%+v: taken is %v", c, taken)
		}
	}
}

// TestStopToStartAgain checks that the node which stops a process for a restart remembers the pending start,
// because no other node may know of it.
func TestStopToStartAgain(t *testing.T) {
	const text = `<application name="shop"><programs><program name="db"><start_sequence>1</start_sequence></program></programs></application>`
	l := operation(t, text, nil, "shop:db")
	l.process("n2", "shop:db", process.Starting, process.Running)
	l.ask(RestartProcesses{Namespec: "shop:db"})
	i := slices.IndexFunc(l.effects, func(e Effect) bool { _, ok := e.(Send); return ok })
	o := l.effects[i].(Send).Order
	if !o.Again || o.Action != StopProcess {
		t.Fatalf("ordered %+v", o)
	}

	l = slave(t, text, nil, "shop:db")
	l.process("n1", "shop:db", process.Starting, process.Running)
	o.From, o.To, o.Term, o.Until = "n2", "n1", 7, 0
	l.step(OrderReceived{ID: 1, Order: o})
	if got := l.c.Report().Modes.PendingStarts; !slices.Equal(got, []process.Namespec{o.Namespec}) {
		t.Errorf("owed: %v", got)
	}
}

// TestOrdersEnd checks that every kind of order has an expiry.
func TestOrdersEnd(t *testing.T) {
	l := slave(t, "", nil)
	l.ask(Restart{})
	i := slices.IndexFunc(l.effects, func(e Effect) bool { _, ok := e.(Send); return ok })
	if i < 0 || l.effects[i].(Send).Order.Until == 0 {
		t.Errorf("ordered %+v", l.effects)
	}
}
