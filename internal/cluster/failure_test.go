package cluster

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

const failureRules = `
<application name="shop"><programs>
	<program name="stop"><start_sequence>1</start_sequence><running_failure_strategy>STOP_APPLICATION</running_failure_strategy></program>
	<program name="restart"><start_sequence>1</start_sequence><running_failure_strategy>RESTART_APPLICATION</running_failure_strategy></program>
	<program name="process"><start_sequence>1</start_sequence><running_failure_strategy>RESTART_PROCESS</running_failure_strategy></program>
	<program name="single"><running_failure_strategy>RESTART_PROCESS</running_failure_strategy></program>
	<program name="continue"><start_sequence>1</start_sequence></program>
	<program name="shutdown"><running_failure_strategy>SHUTDOWN</running_failure_strategy></program>
	<program name="reboot"><running_failure_strategy>RESTART</running_failure_strategy></program></programs></application>`

var failurePrograms = []string{"shop:stop", "shop:restart", "shop:process", "shop:single", "shop:continue",
	"shop:shutdown", "shop:reboot"}

// TestFailurePriorities checks that the strongest of several strategies in one application wins, in any order.
func TestFailurePriorities(t *testing.T) {
	for _, c := range []struct {
		failed        []string
		running       bool // running is true if a process of the application is still up.
		stop, restart bool
		processes     []string
	}{
		{[]string{"shop:continue"}, true, false, false, nil},
		{[]string{"shop:process"}, true, false, false, []string{"shop:process"}},
		{[]string{"shop:process", "shop:single"}, true, false, false, []string{"shop:process", "shop:single"}},
		{[]string{"shop:restart", "shop:process"}, true, false, true, nil},
		// shop:single is not in the start sequence, so it needs its own restart.
		{[]string{"shop:restart", "shop:single"}, true, false, true, []string{"shop:single"}},
		{[]string{"shop:stop", "shop:restart", "shop:process", "shop:single"}, true, true, false, nil},
		// RESTART_PROCESS is promoted to RESTART_APPLICATION, because the application is down.
		{[]string{"shop:process"}, false, false, true, nil},
		{[]string{"shop:single"}, false, false, false, []string{"shop:single"}},
		{[]string{"shop:single", "shop:process"}, false, false, true, []string{"shop:single"}},
		{[]string{"shop:process", "shop:process"}, true, false, false, []string{"shop:process"}},
	} {
		for _, backwards := range []bool{false, true} {
			l := operation(t, failureRules, nil, failurePrograms...)
			if c.running {
				l.process("n1", "shop:continue", process.Starting, process.Running)
			}
			failed := slices.Clone(c.failed)
			if backwards {
				slices.Reverse(failed)
			}
			h := &l.c.failures
			for _, name := range failed {
				h.add(l.proc(name))
			}
			var procs []string
			for _, p := range h.processes {
				procs = append(procs, p.ns.String())
			}
			slices.Sort(procs)
			if len(h.stop) == 1 != c.stop || len(h.restart) == 1 != c.restart || !slices.Equal(procs, c.processes) {
				t.Errorf("%v: stop %v, restart %v, processes %v", failed, len(h.stop), len(h.restart), procs)
			}
			if want := c.stop || c.restart || len(c.processes) > 0; h.isBusy() != want {
				t.Errorf("%v: busy %v", failed, h.isBusy())
			}
		}
	}
}

// TestCrash checks how the Master reacts to a crash, and that other nodes do not react.
func TestCrash(t *testing.T) {
	for _, c := range []struct {
		process string
		state   State
		orders  []string
	}{
		{"shop:continue", Operation, nil},
		{"shop:process", Operation, nil}, // The node's autorestart handles this crash.
		{"shop:stop", Operation, []string{"stop_process shop:single on n2"}},
		{"shop:restart", Operation, []string{"stop_process shop:single on n2"}},
		{"shop:shutdown", ShuttingDown, []string{"stop_process shop:single on n2"}},
		{"shop:reboot", Restarting, []string{"stop_process shop:single on n2"}},
	} {
		for _, make := range []func(testing.TB, string, func(*Config), ...string) *lab{operation, slave} {
			l := make(t, failureRules, nil, failurePrograms...)
			master := l.c.isMaster()
			l.process("n2", "shop:single", process.Starting, process.Running)
			l.process("n3", c.process, process.Starting, process.Running)
			l.crash("n3", c.process)
			if master && (!slices.Equal(l.orders(), c.orders) || l.c.state() != c.state) {
				t.Errorf("%s: %v in %s", c.process, l.orders(), l.c.state())
			}
			if !master && (len(l.orders()) > 0 || l.c.state() != Operation) {
				t.Errorf("%s: a follower acts: %v in %s", c.process, l.orders(), l.c.state())
			}
		}
	}
}

// TestCrashOfForced checks that a process forced to FATAL does not trigger a running failure strategy.
func TestCrashOfForced(t *testing.T) {
	l := operation(t, failureRules, nil, failurePrograms...)
	l.process("n2", "shop:single", process.Starting, process.Running)
	ns := process.ParseNamespec("shop:restart")
	l.delta("n3", Delta{Forced: &Forced{Namespec: ns, State: process.Fatal, Reason: "No resource available", Since: 1}})
	info := stopped("shop:restart")
	info.State = process.Fatal
	l.info("n2", info)
	l.wantOrders()
}

// TestStartingFailureIsNoRunningFailure guards against a program that cannot start keeping the cluster in
// DISTRIBUTION forever.
func TestStartingFailureIsNoRunningFailure(t *testing.T) {
	for _, name := range []string{"shop:stop", "shop:restart", "shop:shutdown"} {
		l := operation(t, failureRules, nil, failurePrograms...)
		l.process("n2", "shop:single", process.Starting, process.Running)
		l.ask(StartProcesses{Namespec: name})
		l.failStart(name)
		if len(l.orders()) > 0 || l.c.hasJobs() || l.c.state() != Operation {
			t.Errorf("%s: %v in %s", name, l.orders(), l.c.state())
		}
	}
}

// TestCrashDuringElection checks that the next Master handles a crash that happened during the election.
func TestCrashDuringElection(t *testing.T) {
	l := operation(t, failureRules, nil, failurePrograms...)
	for _, name := range []string{"shop:restart", "shop:continue", "shop:process"} {
		l.process("n3", name, process.Starting, process.Running)
	}
	l.peerModes("n2", l.modes(Election, ""))
	l.wantState(Election)
	for _, name := range []string{"shop:restart", "shop:continue", "shop:process"} {
		l.crash("n3", name)
		l.wantOrders()
	}
	if len(l.c.lost) != 1 {
		t.Errorf("%d are kept", len(l.c.lost))
	}
	l.peerModes("n2", l.modes(Election, "n1"))
	l.wantOrders("start_process shop:continue on n1", "start_process shop:process on n1",
		"start_process shop:restart on n1", "start_process shop:stop on n1")
}

// TestRepair checks the repair of a lost node's processes for each strategy. Processes that are up again are
// skipped.
func TestRepair(t *testing.T) {
	for name, want := range map[string][]string{
		"shop:continue": nil,
		"shop:process":  {"start_process shop:process on n1"},
		"shop:stop":     {"stop_process shop:continue on n2"},
		"shop:restart":  {"stop_process shop:continue on n2"},
		"shop:shutdown": {"stop_process shop:continue on n2"},
	} {
		l := operation(t, failureRules, nil, failurePrograms...)
		if name != "shop:continue" {
			l.process("n2", "shop:continue", process.Starting, process.Running)
		}
		l.process("n3", name, process.Starting, process.Running)
		l.step(PeerLeft{Identifier: "n3"})
		if got := l.orders(); !slices.Equal(got, want) {
			t.Errorf("%s: %v, want %v", name, got, want)
		}
		if want := name == "shop:shutdown"; (l.c.state() == ShuttingDown) != want {
			t.Errorf("%s: %s", name, l.c.state())
		}
	}
	l := operation(t, failureRules, nil, failurePrograms...)
	l.process("n2", "shop:process", process.Starting, process.Running)
	l.process("n3", "shop:process", process.Starting, process.Running)
	l.c.recordLoss(l.proc("shop:process"))
	l.step(PeerLeft{Identifier: "n3"})
	l.wantOrders()
}

// TestRepairIsLost checks that a failure is remembered until its repair has finished, even if the repair is
// interrupted.
func TestRepairIsLost(t *testing.T) {
	const text = `<application name="shop"><programs>
		<program name="db"><identifiers>n3,n2,n1</identifiers><start_sequence>1</start_sequence><required>true</required>
			<running_failure_strategy>RESTART_PROCESS</running_failure_strategy></program>
		<program name="web"><start_sequence>2</start_sequence></program></programs></application>`
	startGroup := func(t *testing.T) *lab {
		l := operation(t, text, nil, "shop:db", "shop:web")
		l.process("n1", "shop:web", process.Starting, process.Running)
		l.process("n3", "shop:db", process.Starting, process.Running)
		l.step(PeerLeft{Identifier: "n3"})
		l.wantOrders("start_process shop:db on n2")
		return l
	}
	for name, states := range map[string][]process.State{
		"ordered":     nil,
		"begun":       {process.Starting},
		"tried again": {process.Starting, process.Backoff},
	} {
		l := startGroup(t)
		l.process("n2", "shop:db", states...)
		l.step(PeerLeft{Identifier: "n2"})
		if got := l.orders(); !slices.Equal(got, []string{"start_process shop:db on n1"}) {
			t.Errorf("%s: %v", name, got)
		}
	}

	// An election after a suspension drops the repair job.
	l := startGroup(t)
	l.resumeFromSuspension()
	l.peerModes("n2", l.modes(Election, "").with("n3", InstanceStopped))
	l.wantState(Election)
	if got := l.c.Report().Modes.Lost; len(got) != 1 {
		t.Errorf("tells of %v", got)
	}
	l.peerModes("n2", l.modes(Election, "n1").with("n3", InstanceStopped))
	l.wantOrders("start_process shop:db on n2")

	// The repair finishes.
	l.process("n2", "shop:db", process.Starting, process.Running)
	l.peerModes("n2", l.modes(Election, "").with("n3", InstanceStopped))
	l.wantState(Election)
	if got := l.c.Report().Modes.Lost; len(got) != 0 {
		t.Errorf("still tells of %v", got)
	}
}

// TestTakeOver checks that a new Master repairs the losses that other nodes saw, even if it was the lost node
// itself.
func TestTakeOver(t *testing.T) {
	l := newLab(t, failureRules, nil, failurePrograms...)
	l.join("n2", failurePrograms...)
	l.step(PeerJoined{Identity: Identity{Identifier: "n3", Nick: "n3"}})
	r := l.report("n3", failurePrograms...)
	r.Modes.Lost = []process.Namespec{process.ParseNamespec("shop:single"), process.ParseNamespec("shop:gone")}
	l.step(PeerReport{Report: r})
	l.wantOrders("start_process shop:single on n1")

	// A follower publishes a loss until the Master has handled it.
	l = slave(t, failureRules, nil, failurePrograms...)
	l.process("n3", "shop:single", process.Starting, process.Running)
	l.process("n3", "shop:continue", process.Starting, process.Running)
	l.step(PeerLeft{Identifier: "n3"})
	if got := l.c.Report().Modes.Lost; len(got) != 1 || got[0].String() != "shop:single" {
		t.Errorf("tells of %v", got)
	}
	m := l.modes(Operation, "n2").with("n3", InstanceStopped)
	m.Term = 7
	l.peerModes("n2", m)
	l.wait(tickPeriod)
	l.delta("n2", Delta{Tick: &Tick{}})
	if got := l.c.Report().Modes.Lost; len(got) != 0 {
		t.Errorf("still tells of %v", got)
	}
}

// TestCrashUnseenByMaster checks that a follower remembers a crash until the Master has sent a sufficiently
// late tick, or the process has been started.
func TestCrashUnseenByMaster(t *testing.T) {
	for _, tc := range []struct {
		name string
		then func(*lab)
		kept int
	}{
		{"a tick that may have left before", func(l *lab) { l.delta("n2", Delta{Tick: &Tick{}}) }, 1},
		{"a tick later on", func(l *lab) { l.wait(tickPeriod); l.delta("n2", Delta{Tick: &Tick{}}) }, 0},
		{"the Master has yet to repair it", func(l *lab) {
			m := l.modes(Operation, "n2")
			m.Term, m.Lost = 7, []process.Namespec{process.ParseNamespec("shop:restart")}
			l.peerModes("n2", m)
			l.wait(tickPeriod)
			l.delta("n2", Delta{Tick: &Tick{}})
		}, 1},
		{"it was started", func(l *lab) { l.process("n1", "shop:restart", process.Starting) }, 0},
		{"another one crashes later", func(l *lab) {
			l.process("n3", "shop:stop", process.Starting, process.Running)
			l.wait(tickPeriod)
			l.crash("n3", "shop:stop")
			l.delta("n2", Delta{Tick: &Tick{}})
		}, 1},
	} {
		l := slave(t, failureRules, nil, failurePrograms...)
		l.process("n3", "shop:restart", process.Starting, process.Running)
		l.crash("n3", "shop:restart")
		tc.then(l)
		if len(l.c.lost) != tc.kept {
			t.Errorf("%s: %d are kept", tc.name, len(l.c.lost))
		}
	}
}

// TestMasterTakesOverPendingStarts checks that the Master takes over the pending starts of a job that an election or a
// node loss interrupted, and that no client is told the job succeeded.
func TestMasterTakesOverPendingStarts(t *testing.T) {
	const rules = `<application name="shop"><programs>
		<program name="db"><start_sequence>1</start_sequence></program><program name="web"><start_sequence>2</start_sequence></program></programs></application>`
	pendingStarts := func(l *lab) (names []string) {
		for _, ns := range l.c.Report().Modes.PendingStarts {
			names = append(names, ns.String())
		}
		return names
	}
	both := []string{"shop:db", "shop:web"}

	l := operation(t, rules, nil, both...)
	l.process("n2", "shop:db", process.Starting, process.Running)
	l.process("n2", "shop:web", process.Starting, process.Running)
	l.ask(RestartApplication{Name: "shop", Wait: true})
	l.process("n2", "shop:web", process.Stopping)
	if got := pendingStarts(l); !slices.Equal(got, both) {
		t.Errorf("tells of %q", got)
	}
	l.resumeFromSuspension()
	l.peerModes("n2", l.modes(Election, ""))
	if got := l.answer(l.asked); got != "STILL_RUNNING: processes=['shop:db', 'shop:web']" {
		t.Errorf("the client hears %s", got)
	}
	l.process("n2", "shop:web", process.Stopped)
	if got := pendingStarts(l); !slices.Equal(got, both) {
		t.Errorf("tells of %q in the election", got)
	}
	l.peerModes("n2", l.modes(Election, "n1"))
	l.wantOrders("stop_process shop:db on n2") // The restart continues in its order.
	l.process("n2", "shop:db", process.Stopping, process.Stopped)
	l.wantOrders("start_process shop:db on n1")
	l.process("n1", "shop:db", process.Starting, process.Running)
	l.wantOrders("start_process shop:web on n1")
	l.process("n1", "shop:web", process.Starting)
	if got := pendingStarts(l); got != nil {
		t.Errorf("still tells of %q", got)
	}

	// The node that ran the job is lost.
	l = operation(t, rules, nil, both...)
	m := l.modes(Operation, "n1")
	m.PendingStarts = []process.Namespec{process.ParseNamespec("shop:db"), process.ParseNamespec("shop:gone")}
	l.peerModes("n3", m)
	l.wantOrders()
	l.step(PeerLeft{Identifier: "n3"})
	l.wantOrders("start_process shop:db on n1")
}

// TestDoneIsDone checks that a step runs again on the node where it has succeeded only for a client or for
// RESTART_APPLICATION.
func TestDoneIsDone(t *testing.T) {
	const text = `<application name="shop"><start_sequence>1</start_sequence><programs>
		<program name="load"><start_sequence>1</start_sequence><wait_exit>true</wait_exit></program>
		<program name="db"><start_sequence>2</start_sequence><running_failure_strategy>STRATEGY</running_failure_strategy></program></programs></application>`
	startGroup := func(strategy string) *lab {
		l := newLab(t, strings.ReplaceAll(text, "STRATEGY", strategy), nil, "shop:load", "shop:db")
		l.join("n2", "shop:load", "shop:db")
		r := l.report("n3", "shop:load", "shop:db") // Only n3 knows that shop:load is done.
		r.Modes.Done = []Done{{process.ParseNamespec("shop:load"), 4}}
		l.step(PeerJoined{Identity: Identity{Identifier: "n3", Nick: "n3"}})
		l.step(PeerReport{Report: r})
		l.wantOrders("start_process shop:load on n1") // The restart of n1 has left nothing of the application.
		l.process("n1", "shop:load", process.Starting, process.Running, process.Exited)
		l.wantOrders("start_process shop:db on n1")
		l.process("n1", "shop:db", process.Starting, process.Running, process.Stopping, process.Stopped)
		l.process("n3", "shop:db", process.Starting, process.Running)
		l.wantState(Operation)
		return l
	}
	for strategy, want := range map[string]string{"RESTART_PROCESS": "db", "RESTART_APPLICATION": "load"} {
		l := startGroup(strategy)
		l.peerModes("n2", l.modes(Operation, "n1").with("n3", InstanceStopped))
		l.step(PeerLeft{Identifier: "n3"})
		l.wantOrders("start_process shop:" + want + " on n1")
	}
	l := startGroup("CONTINUE")
	l.process("n3", "shop:db", process.Stopping, process.Stopped)
	l.ask(StartApplication{Name: "shop"})
	l.wantOrders("start_process shop:load on n1")
	l.process("n1", "shop:load", process.Starting)
	if got := l.c.Report().Modes.Done; len(got) != 0 {
		t.Errorf("still done: %v", got)
	}
}

// TestRepairWaitsForExit checks that a restarted wait_exit program delays the repair of later processes in the
// sequence, including processes that are lost afterwards.
func TestRepairWaitsForExit(t *testing.T) {
	l := operation(t,
		`<application name="shop"><running_failure_strategy>RESTART_PROCESS</running_failure_strategy><programs>
		<program name="load"><start_sequence>1</start_sequence><wait_exit>true</wait_exit></program><program name="web"><start_sequence>2</start_sequence></program>
		<program name="db"><start_sequence>1</start_sequence></program></programs></application>`, nil, "shop:load",
		"shop:web", "shop:db")
	l.process("n1", "shop:db", process.Starting, process.Running)
	l.process("n3", "shop:load", process.Starting, process.Running)
	l.process("n2", "shop:web", process.Starting, process.Running)
	l.step(PeerLeft{Identifier: "n3"})
	l.wantOrders("start_process shop:load on n1")
	l.process("n1", "shop:load", process.Starting, process.Running)
	l.step(PeerLeft{Identifier: "n2"})
	l.wantOrders()
	l.process("n1", "shop:load", process.Exited)
	l.wantOrders("start_process shop:web on n1")
}

// TestFailureWaitsForJobs checks that a failure strategy waits until the jobs of the application have finished.
func TestFailureWaitsForJobs(t *testing.T) {
	l := operation(t, failureRules, nil, failurePrograms...)
	l.process("n2", "shop:stop", process.Starting, process.Running)
	l.ask(StartProcesses{Namespec: "shop:single"})
	l.crash("n2", "shop:stop")
	l.wantOrders()
	if !l.c.hasJobs() || len(l.c.failures.stop) != 1 {
		t.Error("the failure is forgotten")
	}
	l.process("n1", "shop:single", process.Starting, process.Running)
	l.wantOrders("stop_process shop:single on n1")
}

// TestConciliationStrategies checks each strategy on a process that has been up for 30 s on n1 and for 10 s on
// n2, and is stopping on n3.
func TestConciliationStrategies(t *testing.T) {
	for strategy, want := range map[rules.ConciliationStrategy][]string{
		rules.Senicide:                   {"stop_process shop:process on n1"},
		rules.Infanticide:                {"stop_process shop:process on n2"},
		rules.ConciliationUser:           nil,
		rules.ConciliationStop:           {"stop_process shop:process on n1", "stop_process shop:process on n2"},
		rules.ConciliationRestart:        {"stop_process shop:process on n1", "stop_process shop:process on n2"},
		rules.ConciliationRunningFailure: {"stop_process shop:process on n1", "stop_process shop:process on n2"},
	} {
		l := operation(t, failureRules, nil, failurePrograms...)
		l.process("n3", "shop:process", process.Starting, process.Running, process.Stopping)
		l.process("n1", "shop:process", process.Starting, process.Running)
		l.wait(20 * time.Second)
		l.process("n2", "shop:process", process.Starting, process.Running)
		l.wait(10 * time.Second)
		for _, n := range l.c.nodes {
			n.tick.Mono = 30
		}
		l.wantState(Conciliation)
		answer := l.ask(Conciliate{Strategy: strategy})
		if got := l.orders(); !slices.Equal(got, want) ||
			answer != map[bool]string{true: "false", false: "true"}[want == nil] {
			t.Errorf("%s: %v, answer %s", strategy, got, answer)
		}
		if strategy != rules.ConciliationRestart && strategy != rules.ConciliationRunningFailure {
			continue
		}
		for _, nick := range []string{"n1", "n2", "n3"} {
			l.process(nick, "shop:process", process.Stopped)
		}
		l.wantOrders("start_process shop:process on n1")
	}
}

// TestConciliationAgain checks that the Master handles a new conflict at once, and retries an old one after a
// pause.
func TestConciliationAgain(t *testing.T) {
	l := operation(t, failureRules, func(cfg *Config) { cfg.Conciliation = rules.Infanticide }, failurePrograms...)
	both := func(name string) {
		l.process("n2", name, process.Starting, process.Running)
		l.wait(time.Second)
		l.process("n3", name, process.Starting)
	}
	both("shop:single")
	l.wantOrders("stop_process shop:single on n3")
	both("shop:process") // This conflict begins while the first one is being resolved.
	l.wantOrders()
	l.process("n3", "shop:single", process.Stopping, process.Stopped)
	l.wantOrders("stop_process shop:process on n3")
	l.step(OrderFailed{
		Order:  Order{To: "n3", Term: 1, Action: StopProcess, Namespec: process.ParseNamespec("shop:process")},
		Reason: "no",
	})
	l.wantOrders()
	l.wait(conciliationPause - 1)
	l.wantOrders()
	l.wait(1)
	l.wantOrders("stop_process shop:process on n3")
}

// TestKeptIsLost covers the loss of the copy that a conciliation kept, while the duplicate is still stopping.
func TestKeptIsLost(t *testing.T) {
	keepOldest := func(cfg *Config) { cfg.Conciliation = rules.Infanticide }
	conflict := func(l *lab, kept, other string) {
		l.process(kept, "shop:process", process.Starting, process.Running)
		l.wait(time.Second)
		l.process(other, "shop:process", process.Starting)
	}
	l := operation(t, failureRules, keepOldest, failurePrograms...)
	conflict(l, "n3", "n2")
	l.wantOrders("stop_process shop:process on n2")
	l.process("n2", "shop:process", process.Stopping)
	l.step(PeerLeft{Identifier: "n3"})
	l.wantOrders()
	l.wantState(Conciliation) // The state lasts until the process is up again.
	l.process("n2", "shop:process", process.Stopped)
	l.wantOrders("start_process shop:process on n1")

	// If the kept copy ran on the Master, the other nodes report the loss to the next Master.
	l = slave(t, failureRules, keepOldest, failurePrograms...)
	conflict(l, "n2", "n3")
	l.process("n3", "shop:process", process.Stopping)
	l.step(PeerLeft{Identifier: "n2"})
	if got := l.c.Report().Modes.Lost; len(got) != 1 {
		t.Errorf("tells of %v", got)
	}
}

// TestAutorestartAlone checks that a standalone node restarts its own processes, regardless of their
// strategies.
func TestAutorestartAlone(t *testing.T) {
	l := operation(t, failureRules, nil, failurePrograms...)
	list := func() (names []string) {
		for _, e := range l.effects {
			switch e := e.(type) {
			case EnableAutorestart:
				names = append(names, "on "+e.Namespec.Process)
			case DisableAutorestart:
				names = append(names, "off "+e.Namespec.Process)
			}
		}
		return names
	}
	l.step(LocalAvailability{Availability: Withdrawn})
	if got := list(); !slices.Contains(got, "on restart") || slices.Contains(got, "on process") {
		t.Errorf("alone: %q", got)
	}
	l.step(LocalProcess{Info: stopped("shop:new")})
	if got := list(); got != nil {
		t.Errorf("a new process: %q", got)
	}
	l.step(LocalAvailability{Availability: Serving})
	if got := list(); !slices.Contains(got, "off restart") {
		t.Errorf("a member again: %q", got)
	}
}

// TestLossIsSeenTo checks that a process needs no repair if it was lost, started and stopped again while the
// local node was disconnected.
func TestLossIsSeenTo(t *testing.T) {
	l := slave(t, failureRules, nil, failurePrograms...)
	l.process("n3", "shop:single", process.Starting, process.Running)
	l.step(PeerLeft{Identifier: "n3", Reason: "gossip"})
	if want := []process.Namespec{process.ParseNamespec("shop:single")}; !slices.Equal(l.c.Report().Modes.Lost, want) {
		t.Fatalf("lost: %v", l.c.Report().Modes.Lost)
	}
	r := l.report("n2", failurePrograms...)
	r.Modes, r.Seq = l.modes(Election, "n2"), 20
	for i := range r.Processes {
		if p := &r.Processes[i]; p.Name == "single" {
			// The process went through a full start and stop.
			p.Stop, p.Change = 1, l.proc("shop:single").changeCount()+4
		}
	}
	l.step(PeerReport{Report: r})
	if lost := l.c.Report().Modes.Lost; len(lost) > 0 {
		t.Errorf("lost: %v", lost)
	}
}

// TestBroughtBack checks that a failed process is not restarted if another job has started it in the meantime.
func TestBroughtBack(t *testing.T) {
	l := operation(t, failureRules, nil, failurePrograms...)
	l.ask(StartProcesses{Namespec: "shop:single"})
	l.c.failures.addProcess(l.proc("shop:single"))
	l.process("n1", "shop:single", process.Starting, process.Running)
	l.wantOrders()
	if l.c.failures.isBusy() {
		t.Error("something is still to be done")
	}
}
