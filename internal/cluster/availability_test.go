package cluster

import (
	"slices"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/process"
)

func (l *lab) stand(nick string, s Availability) {
	l.t.Helper()
	if nick == "n1" {
		l.step(LocalAvailability{s})
		return
	}
	l.delta(nick, Delta{Availability: &s})
}

// causes returns the Cause of each order from the last Step.
func (l *lab) causes() (list []Cause) {
	for _, e := range l.effects {
		if send, ok := e.(Send); ok {
			list = append(list, send.Order.Cause)
		}
	}
	return list
}

// TestDrain checks that the processes of a draining node stop in sequence order, and start elsewhere once they
// are down.
func TestDrain(t *testing.T) {
	l := operation(t, lockRules, nil, "shop:db", "shop:web", "loose")
	l.process("n2", "shop:db", process.Starting, process.Running)
	l.process("n2", "shop:web", process.Starting, process.Running)
	l.process("n2", "loose", process.Starting, process.Running)
	l.process("n3", "loose", process.Starting, process.Running) // The Master ignores copies of unmanaged processes.
	l.stand("n2", Draining)
	l.wantOrders("stop_process shop:db on n2")
	if got := l.causes(); !slices.Equal(got, []Cause{{Kind: ByDrain}}) {
		t.Errorf("causes %v", got)
	}
	l.process("n2", "shop:db", process.Stopping, process.Stopped)
	l.wantOrders("stop_process shop:web on n2")
	l.process("n2", "shop:web", process.Stopping, process.Stopped)
	l.wantOrders("start_process shop:db on n1")
	l.process("n1", "shop:db", process.Starting, process.Running)
	l.wantOrders("start_process shop:web on n1")
	l.process("n1", "shop:web", process.Starting, process.Running)
	l.wait(time.Hour)
	l.wantOrders()
}

// TestDrainKeepsUnmovableProcesses checks that a node drained by a user keeps each process until another node can run
// it.
func TestDrainKeepsUnmovableProcesses(t *testing.T) {
	const text = `<application name="shop"><programs>
		<program name="disk"><identifiers>n2,n3</identifiers><start_sequence>1</start_sequence></program>
		<program name="web"><identifiers>*</identifiers><start_sequence>1</start_sequence><expected_loading>60</expected_loading></program></programs></application>
		<application name="pair"><distribution>SINGLE_INSTANCE</distribution><identifiers>*</identifiers><programs>
		<program name="a"><start_sequence>1</start_sequence></program><program name="b"><start_sequence>1</start_sequence></program></programs></application>`
	l := newLab(t, text, nil, "shop:web", "pair:a")
	l.join("n2", "shop:disk", "shop:web", "pair:a", "pair:b")
	l.join("n3")
	l.wantState(Operation)
	for _, name := range []string{"shop:disk", "shop:web", "pair:a", "pair:b"} {
		l.process("n2", name, process.Starting, process.Running)
	}
	l.delta("n2", Delta{KeepUnmovable: new(true)})
	l.stand("n2", Draining)
	l.wantOrders("stop_process shop:web on n2")
	l.process("n2", "shop:web", process.Stopping, process.Stopped)
	l.wantOrders("start_process shop:web on n1")
	l.process("n1", "shop:web", process.Starting, process.Running)
	l.wait(time.Hour)
	l.wantOrders()
	l.delta("n2", Delta{KeepUnmovable: new(false)}) // The node is about to leave.
	l.wantOrders("stop_process pair:a on n2", "stop_process pair:b on n2", "stop_process shop:disk on n2")
}

// TestDrainWaits checks that a drain waits for update locks and for other jobs of the application.
func TestDrainWaits(t *testing.T) {
	l := locked(t, time.Minute)
	l.peerRecord("n2", "shop:web", IntentRun)
	l.ask(StopProcesses{Namespec: "shop:db"})
	l.stand("n2", Draining)
	l.wantOrders()
	l.process("n1", "shop:db", process.Stopping, process.Stopped)
	l.wantOrders() // The application shop holds its lock on n2.
	l.wait(61 * time.Second)
	l.wantOrders() // After the timeout, the drain waits for the lock again.
	l.lock("n2")
	l.wantOrders("stop_process shop:web on n2")
	l.stand("n2", Serving) // The user cancels the drain.
	l.process("n2", "shop:web", process.Stopping, process.Stopped)
	l.wantOrders("start_process shop:web on n1") // The pending start still runs, on any node.
}

// TestServesAgain checks that a process without a node starts once a node becomes available, even while another
// application is starting.
func TestServesAgain(t *testing.T) {
	const text = `<application name="shop"><start_sequence>1</start_sequence><programs>
		<program name="web"><identifiers>n2</identifiers><start_sequence>1</start_sequence></program></programs></application>`
	l := newLab(t, text, nil, "shop:web", "loose")
	l.join("n2", "shop:web", "loose")
	l.join("n3", "shop:web", "loose")
	l.wantState(Distribution)
	l.process("n2", "shop:web", process.Starting, process.Running)
	l.wantState(Operation)
	l.stand("n2", Reserved)
	l.wantOrders()
	l.crash("n2", "shop:web")
	l.ask(StartProcesses{Namespec: "loose"})
	l.stand("n2", Serving)
	l.wantOrders("start_process shop:web on n2")
}

// TestWithdraw checks that a node which leaves drops its jobs, replies to waiting clients, rejects orders, and
// does not rejoin on a tick.
func TestWithdraw(t *testing.T) {
	l := operation(t, lockRules, nil, "shop:db", "shop:web")
	l.process("n1", "shop:db", process.Starting, process.Running)
	l.process("n2", "shop:web", process.Starting, process.Running)
	if got := l.ask(RestartApplication{Name: "shop", Wait: true}); got != "pending" {
		t.Fatal(got)
	}
	shared := l.step(LocalAvailability{Withdrawn})
	if first, ok := shared[slices.IndexFunc(shared,
		func(e Effect) bool { _, ok := e.(Share); return ok })].(Share); !ok ||
		first.Delta.Availability == nil || *first.Delta.Availability != Withdrawn {
		t.Errorf("shared first: %+v", shared)
	}
	replied := slices.ContainsFunc(shared, func(e Effect) bool { _, ok := e.(Reply); return ok })
	if !replied {
		t.Error("the client of the restart waits for ever")
	}
	l.wantState(Off)
	l.wantOrders()
	v := l.c.View()
	for _, n := range v.Instances {
		if n.State != InstanceStopped {
			t.Errorf("%s is %s", n.Nick, n.State)
		}
	}
	if p := v.Application("shop").Process("web"); len(p.Running) > 0 {
		t.Errorf("shop:web is seen on %q", p.Running)
	}
	l.step(OrderReceived{
		ID:    9,
		Order: Order{From: "n2", To: "n1", Term: 99, Action: StartProcess, Namespec: process.ParseNamespec("shop:web")},
	})
	if len(l.effects) != 1 || l.effects[0] != (Refuse{ID: 9, Reason: "this instance has left the cluster"}) {
		t.Errorf("an order is answered by %+v", l.effects)
	}
	l.wait(time.Minute)
	l.wantState(Off)
	l.step(LocalAvailability{Reserved})
	l.wantState(Synchronization)
	if got := l.c.Report().Availability; got != Reserved {
		t.Errorf("it reports %s", got)
	}
}

// TestLeftIsNotFenced checks that with auto_fence, a node that announces its departure becomes STOPPED, and a
// node that just disappears becomes ISOLATED.
func TestLeftIsNotFenced(t *testing.T) {
	l := operation(t, lockRules, func(cfg *Config) { cfg.AutoFence = true }, "shop:db", "shop:web")
	l.stand("n2", Withdrawn)
	l.step(PeerLeft{Identifier: "n2", Reason: "left"})
	if got := l.c.View().Instance("n2"); got.State != InstanceStopped || got.Availability != Serving {
		t.Errorf("n2 is %s and %s", got.State, got.Availability)
	}
	l.step(PeerLeft{Identifier: "n3", Reason: "lost"})
	if got := l.c.View().Instance("n3").State; got != InstanceIsolated {
		t.Errorf("n3 is %s", got)
	}
}

// TestWhatIfDrained checks that the prediction matches the Master's real moves, and includes the starts after
// the drain.
func TestWhatIfDrained(t *testing.T) {
	const text = `<application name="shop"><programs>
		<program name="disk"><identifiers>n2</identifiers><start_sequence>1</start_sequence></program>
		<program name="web"><identifiers>*</identifiers><start_sequence>1</start_sequence><expected_loading>60</expected_loading></program></programs></application>`
	l := newLab(t, text, nil, "shop:web")
	l.join("n2", "shop:disk", "shop:web")
	l.join("n3")
	l.wantState(Operation)
	l.process("n2", "shop:disk", process.Starting, process.Running)
	l.process("n2", "shop:web", process.Starting, process.Running)
	forecast := func(on bool, want ...Move) {
		t.Helper()
		if got, err := l.c.whatIfDrained(WhatIfDrained{Node: "n2", On: on}); err != nil || !slices.Equal(got, want) {
			t.Errorf("drained %v: %+v, %v", on, got, err)
		}
		l.wantOrders()
	}
	forecast(true, Move{Namespec: process.ParseNamespec("shop:web"), From: "n2", To: "n1"})
	l.delta("n2", Delta{KeepUnmovable: new(true), Drain: &Drain{By: "alice", Held: []string{"shop:disk", "shop:web"}}})
	l.stand("n2", Draining)
	l.wantOrders("stop_process shop:web on n2")
	l.process("n2", "shop:web", process.Stopping, process.Stopped)
	l.wantOrders("start_process shop:web on n1")
	l.process("n1", "shop:web", process.Starting, process.Running)
	if drain := l.c.View().Instance("n2").Drain; drain == nil || drain.By != "alice" {
		t.Errorf("the View has %+v", drain)
	}
	forecast(false)
	l.process("n2", "shop:disk", process.Stopping, process.Stopped)
	info := *l.c.find(process.ParseNamespec("shop:disk")).infos[l.c.byID["n2"]]
	info.Start = 0 // This is the status after a restart of the daemon.
	l.delta("n2", Delta{Process: &info})
	forecast(false, Move{Namespec: process.ParseNamespec("shop:disk"), To: "n2"})
}

// TestWhatIfDrainedRepeatsSteps checks that the prediction repeats a step if the drain leaves nothing of its application
// running, whoever has started the processes.
func TestWhatIfDrainedRepeatsSteps(t *testing.T) {
	const text = `<application name="shop"><start_sequence>1</start_sequence><programs>
		<program name="migrate"><start_sequence>1</start_sequence><wait_exit>true</wait_exit></program>
		<program name="db"><start_sequence>2</start_sequence></program>
		<program name="api"><start_sequence>2</start_sequence></program></programs></application>`
	for _, tt := range []struct {
		name, apiNode string
		origin        Origin
		others        []string
		repeats       bool
	}{
		{name: "started by the cluster", apiNode: "n1", origin: OriginCluster, repeats: true},
		{name: "started by a user", apiNode: "n1", origin: OriginUser, repeats: true},
		{name: "one process stays", apiNode: "n2", origin: OriginUser},
		{name: "two nodes are drained", apiNode: "n2", origin: OriginUser, others: []string{"n2"}, repeats: true},
	} {
		t.Run(tt.name, func(t *testing.T) {
			l := newLab(t, text, nil, "shop:migrate", "shop:db", "shop:api")
			l.join("n2", "shop:migrate", "shop:db", "shop:api")
			l.join("n3", "shop:migrate", "shop:db", "shop:api")
			l.process("n1", "shop:migrate", process.Starting, process.Running, process.Exited)
			l.process("n1", "shop:db", process.Starting, process.Running)
			l.process("n1", "shop:api", process.Starting, process.Running)
			l.wantState(Operation)
			l.process("n1", "shop:db", process.Stopping, process.Stopped)
			l.process("n1", "shop:api", process.Stopping, process.Stopped)
			for _, at := range [][2]string{{"n1", "shop:db"}, {tt.apiNode, "shop:api"}} {
				l.process(at[0], at[1], process.Starting, process.Running)
				info := *l.proc(at[1]).infos[l.c.byID[at[0]]]
				info.Origin = tt.origin
				l.info(at[0], info)
			}
			moves, err := l.c.whatIfDrained(WhatIfDrained{Node: "n1", On: true, Others: tt.others})
			repeats := slices.ContainsFunc(moves, func(m Move) bool { return m.Namespec.Process == "migrate" })
			if err != nil || len(moves) == 0 || repeats != tt.repeats {
				t.Errorf("got the moves %+v and the error %v; want a repeated step: %v", moves, err, tt.repeats)
			}
		})
	}
}

// TestWhatIfDrainedWithUnknownOrder checks that a follower does not rely on its own order of discovered nodes.
func TestWhatIfDrainedWithUnknownOrder(t *testing.T) {
	const text = `<application name="shop"><start_sequence>1</start_sequence><programs>
		<program name="migrate"><start_sequence>1</start_sequence><wait_exit>true</wait_exit></program>
		<program name="api"><start_sequence>2</start_sequence></program></programs></application>`
	l := slave(t, text, nil, "shop:migrate", "shop:api")
	l.process("n1", "shop:migrate", process.Starting, process.Running, process.Exited)
	l.process("n2", "shop:api", process.Starting, process.Running)
	master := l.c.byID["n2"].modes
	master.Done = l.c.self.modes.Done
	l.peerModes("n2", master)
	for _, isDiscovered := range []bool{false, true} {
		l.c.byID["n3"].isDiscovered = isDiscovered
		moves, err := l.c.whatIfDrained(WhatIfDrained{Node: "n2", On: true, PrefersRepeats: true})
		repeats := slices.ContainsFunc(moves, func(m Move) bool { return m.Namespec.Process == "migrate" })
		if err != nil || len(moves) == 0 || repeats != isDiscovered {
			t.Errorf("with a discovered node (%v), got the moves %+v and the error %v", isDiscovered, moves, err)
		}
	}
}
