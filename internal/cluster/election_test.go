package cluster

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// TestSelectMaster checks the order of preference: a declared running Master, core_identifiers, the smallest
// nick.
func TestSelectMaster(t *testing.T) {
	for _, c := range []struct {
		name     string
		core     []string
		declared map[string]string // The key is the node that declares the Master.
		gone     []string
		want     string
	}{
		{"smallest nick", nil, nil, nil, "n1"},
		{"smallest nick of those that run", nil, nil, []string{"n2"}, "n1"},
		{"core", []string{"n3", "n2"}, nil, nil, "n2"},
		{"core by stereotype", []string{"blue"}, nil, nil, "n3"},
		{"core that does not run", []string{"n2"}, nil, []string{"n2"}, "n1"},
		{"unknown core", []string{"n9"}, nil, nil, "n1"},
		{"incumbent", nil, map[string]string{"n2": "n3"}, nil, "n3"},
		{"incumbent before core", []string{"n2"}, map[string]string{"n2": "n3"}, nil, "n3"},
		{"two incumbents", nil, map[string]string{"n2": "n2", "n3": "n3"}, nil, "n2"},
		{"two incumbents, one of them core", []string{"n3"}, map[string]string{"n2": "n2", "n3": "n3"}, nil, "n3"},
		{"incumbent that is gone", nil, map[string]string{"n3": "n2"}, []string{"n2"}, "n1"},
		{"unknown incumbent", nil, map[string]string{"n3": "n9"}, nil, "n1"},
	} {
		t.Run(c.name, func(t *testing.T) {
			l := newLab(t, "", func(cfg *Config) { cfg.Core = c.core })
			for _, nick := range []string{"n2", "n3"} {
				l.step(PeerJoined{Identity: Identity{Identifier: nick, Nick: nick}})
				r := l.report(nick)
				r.Modes.Master = c.declared[nick]
				if nick == "n3" {
					r.Identity.Stereotypes = []string{"blue"}
				}
				l.step(PeerReport{Report: r})
			}
			for _, nick := range c.gone {
				l.c.setInstance(l.c.byID[nick], InstanceStopped)
			}
			l.c.self.modes.Master = ""
			l.c.election.selectMaster()
			if got := l.c.self.modes.Master; got != c.want {
				t.Errorf("elected %s, want %s", got, c.want)
			}
		})
	}
}

// TestElectionWaits checks that a Master is chosen only when all running nodes agree on the topology, and
// begins work only when all have declared it.
func TestElectionWaits(t *testing.T) {
	l := newLab(t, shopRules, nil, "shop:db")
	l.join("n2", "shop:db")
	l.wantState(Synchronization)
	l.step(PeerJoined{Identity: Identity{Identifier: "n3", Nick: "n3"}})
	r := l.report("n3", "shop:db")
	r.Modes = l.modes(Synchronization, "").with("n2", InstanceChecking)
	l.step(PeerReport{Report: r})
	l.wantState(Synchronization) // STRICT is not met on all nodes, because n3 does not see n2 yet.

	l.peerModes("n3", l.modes(Synchronization, ""))
	l.wantState(Election)
	if m := l.c.self.modes.Master; m != "n1" {
		t.Errorf("Master is %q", m)
	}
	l.peerModes("n3", l.modes(Election, "n1"))
	l.wantState(Operation) // n2 has already declared n1 as Master.
	if want := []State{Distribution, Operation}; !slices.Equal(l.states(), want) {
		t.Errorf("states %v, want %v", l.states(), want)
	}
	if l.c.self.modes.Term != 1 || !slices.Contains(l.effects, Effect(SaveTerm{Term: 1})) {
		t.Errorf("term is %d", l.c.self.modes.Term)
	}
}

// TestTerms checks that a new Master's term exceeds all known terms, including one saved before a restart, and
// that followers adopt and save it.
func TestTerms(t *testing.T) {
	l := newLab(t, "", func(cfg *Config) { cfg.Term = 4 })
	l.join("n2")
	l.step(PeerJoined{Identity: Identity{Identifier: "n3", Nick: "n3"}})
	r := l.report("n3")
	r.Modes.Term = 9
	l.step(PeerReport{Report: r})
	l.wantState(Operation)
	if l.c.self.modes.Term != 10 {
		t.Errorf("term is %d", l.c.self.modes.Term)
	}
	saved := slices.Index(l.effects, Effect(SaveTerm{Term: 10}))
	shared := slices.IndexFunc(l.effects, func(e Effect) bool {
		s, ok := e.(Share)
		return ok && statusOf(s) != nil && statusOf(s).Term == 10
	})
	if saved < 0 || shared < saved {
		t.Errorf("the term is saved at %d and told at %d", saved, shared)
	}

	l = slave(t, "", nil)
	if l.c.self.modes.Term != 7 || l.c.isMaster() {
		t.Errorf("a follower has term %d", l.c.self.modes.Term)
	}
}

// A follower with a higher term would reject every order of its Master.
func TestMasterOutbidsItsFollowers(t *testing.T) {
	l := operation(t, "", nil)
	ahead := l.modes(Operation, "n1")
	ahead.Term += 9
	l.peerModes("n2", ahead)
	if got := l.c.self.modes.Term; got != ahead.Term+1 {
		t.Errorf("beside a follower in term %d, the term is %d, want %d", ahead.Term, got, ahead.Term+1)
	}
}

// TestOrderTerms checks that orders from an earlier term are rejected, regardless of the sender.
func TestOrderTerms(t *testing.T) {
	ns := process.ParseNamespec("shop:db")
	for term, want := range map[uint64]string{
		0: "the request is from an earlier election term",
		6: "the request is from an earlier election term",
		7: "",
		8: "", // The local node has not learned of this term yet.
	} {
		l := slave(t, "", nil, "shop:db")
		o := Order{From: "n3", To: "n1", Term: term, Action: StartProcess, Namespec: ns, ExtraArgs: "-x"}
		l.step(OrderReceived{ID: 5, Order: o})
		switch e := l.effects[len(l.effects)-1].(type) {
		case Refuse:
			if e.ID != 5 || e.Reason != want {
				t.Errorf("term %d: %+v", term, e)
			}
		case Execute:
			if want != "" || e.ID != 5 || e.Order != o {
				t.Errorf("term %d: %+v", term, e)
			}
		default:
			t.Errorf("term %d: %+v", term, l.effects)
		}
	}
	// The Master's term applies even before the local node has adopted it.
	l := slave(t, "", nil, "shop:db")
	m := l.modes(Operation, "n2")
	m.Term = 7
	l.c.byID["n2"].modes.Term = 8
	l.step(OrderReceived{ID: 6, Order: Order{From: "n3", Term: 7}})
	if !slices.Contains(l.effects, Effect(Refuse{ID: 6, Reason: "the request is from an earlier election term"})) {
		t.Errorf("%+v", l.effects)
	}
}

// TestOrdersToEnd checks that only the Master accepts an order to restart or shut down the cluster.
func TestOrdersToEnd(t *testing.T) {
	l := slave(t, "", nil)
	l.step(OrderReceived{ID: 1, Order: Order{From: "n3", Term: 7, Action: ShutdownCluster}})
	if !slices.Contains(l.effects, Effect(Refuse{ID: 1, Reason: "this instance is not the Master"})) {
		t.Errorf("%+v", l.effects)
	}
	l = operation(t, "", nil)
	o := Order{From: "n3", Term: 1, Action: RestartCluster}
	l.step(OrderReceived{ID: 2, Order: o})
	if !slices.Contains(l.effects, Effect(Execute{ID: 2, Order: o})) || !slices.Contains(l.states(), Restarting) {
		t.Errorf("%+v", l.effects)
	}
}

// TestFollowing checks that a follower reaches the Master's state through allowed transitions only.
func TestFollowing(t *testing.T) {
	for _, c := range []struct {
		master State
		want   []State
	}{
		{Election, []State{Election}},
		{Distribution, []State{Election, Distribution}},
		{Operation, nil},
		{Conciliation, []State{Conciliation}},
		{Restarting, []State{Restarting}},
		{ShuttingDown, []State{ShuttingDown}},
		{Synchronization, []State{Synchronization}},
		{Off, nil},
		{Final, nil},
		{State(77), nil},
		{State(-1), nil},
	} {
		l := slave(t, "", nil)
		m := l.modes(c.master, "n2")
		m.Term = 7
		if c.master == Synchronization {
			m.Master = ""
		}
		l.peerModes("n2", m)
		got := l.states()
		// The Master has dropped its role, so the follower first passes through ELECTION.
		if c.master == Synchronization {
			if len(got) == 0 || got[0] != Election {
				t.Errorf("Master in %s: states %v", c.master, got)
			}
			continue
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("Master in %s: states %v, want %v", c.master, got, c.want)
		}
	}
}

// TestMasterLost checks that a node enters ELECTION if it or one of its peers loses the Master.
func TestMasterLost(t *testing.T) {
	l := slave(t, "", nil)
	l.step(PeerLeft{Identifier: "n2", Reason: "gone"})
	l.wantState(Election)
	if l.c.self.modes.Master != "" || !l.logged("there is no Master") {
		t.Errorf("Master is %q", l.c.self.modes.Master)
	}
	l = slave(t, "", nil)
	l.peerModes("n3", l.modes(Election, "").with("n2", InstanceStopped))
	l.wantState(Election)
	if l.c.self.modes.Master != "n2" {
		t.Errorf("Master is %q", l.c.self.modes.Master)
	}
}

// TestNewcomers checks that a new node triggers an election at once, even while another node has jobs.
func TestNewcomers(t *testing.T) {
	l := operation(t, "", nil)
	l.step(PeerLeft{Identifier: "n3", Reason: "gone"})
	busy := l.modes(Operation, "n1").with("n3", InstanceStopped)
	busy.Stopping = true
	l.peerModes("n2", busy)
	l.join("n3")
	l.wantState(Election)
	if s := l.c.byID["n3"].state; s != InstanceRunning {
		t.Errorf("n3 is %s", s)
	}
}

// TestLateNode checks that a late node joins a running cluster regardless of its synchro_options, unless its
// failure strategy forbids that.
func TestLateNode(t *testing.T) {
	for _, c := range []struct {
		name string
		tune func(*Config)
		want State
	}{
		{"STRICT", func(cfg *Config) {}, Operation},
		{"USER", func(cfg *Config) { cfg.Sync = SyncOptions{rules.SyncUser: true} }, Operation},
		{"TIMEOUT", func(cfg *Config) {
			cfg.Sync, cfg.SyncTimeout = SyncOptions{rules.SyncTimeout: true}, time.Minute
		}, Operation},
		{"CORE", func(cfg *Config) {
			cfg.Sync, cfg.Core = SyncOptions{rules.SyncCore: true}, []string{"n2"}
		}, Operation},
		{"CORE that is missing", func(cfg *Config) {
			cfg.Sync, cfg.Core = SyncOptions{rules.SyncCore: true}, []string{"n3"}
		}, Operation},
		{"RESYNC", func(cfg *Config) { cfg.Failure = rules.FailureResync }, Synchronization},
		{"SHUTDOWN", func(cfg *Config) { cfg.Failure = rules.FailureShutdown }, Synchronization},
	} {
		l := newLab(t, "", c.tune)
		l.step(PeerJoined{Identity: Identity{Identifier: "n2", Nick: "n2"}})
		r := l.report("n2")
		r.Modes = l.modes(Operation, "n2").with("n3", InstanceStopped)
		l.step(PeerReport{Report: r})
		if got := l.c.state(); got != c.want {
			t.Errorf("%s: %s, want %s", c.name, got, c.want)
		}
	}
}

// TestNoVote checks that a node which others cannot reach has no vote, and shows the reason each time it
// returns.
func TestNoVote(t *testing.T) {
	l := operation(t, "", nil)
	l.peerModes("n2", l.modes(Operation, "n1").with("n3", InstanceChecked))
	for _, when := range []string{"at first", "after it was lost"} {
		l.wait(disagreementTimeout)
		if v := l.c.View(); v.Instance("n3").Problem != "n2 has not admitted it yet" || v.Instance("n2").Problem != "" {
			t.Errorf("%s: n3 has the trouble %q, n2 %q", when, v.Instance("n3").Problem, v.Instance("n2").Problem)
		}
		l.step(PeerLeft{Identifier: "n3", Reason: "gone"})
		l.join("n3")
	}
}

// TestSilentNode checks that a node which gossip sees is dropped after two silent ticks, and that its processes
// are not started elsewhere.
func TestSilentNode(t *testing.T) {
	const text = `<application name="shop"><programs><program name="db"><running_failure_strategy>RESTART_PROCESS</running_failure_strategy></program></programs></application>`
	tick := func(l *lab, n int) {
		l.now = l.now.Add(tickPeriod)
		l.step(LocalTick{Tick: Tick{Counter: n}})
		l.delta("n3", Delta{Tick: &Tick{Counter: n}})
	}
	startGroup := func(reason string) *lab {
		l := operation(t, text, nil, "shop:db")
		l.process("n2", "shop:db", process.Starting, process.Running)
		if reason != "" {
			l.step(PeerUnresponsive{Identifier: "n2", Reason: reason})
		}
		for n := 1; n <= 3; n++ {
			tick(l, n)
		}
		return l
	}
	l := startGroup("")
	if n := l.c.byID["n2"]; n.state != InstanceRunning {
		t.Errorf("without a reason it is %s after three ticks", n.state)
	}
	tick(l, 4)
	l.wantOrders()
	if n := l.c.byID["n2"]; n.state != InstanceStopped || n.problem == "" {
		t.Errorf("it is %s, %q", n.state, n.problem)
	}
	l = startGroup("certificate has expired")
	l.wantOrders()
	if n := l.c.byID["n2"]; n.state != InstanceStopped || n.problem != "certificate has expired" {
		t.Errorf("it is %s, %q", n.state, n.problem)
	}
	r := l.report("n2", "shop:db")
	r.Epoch = "n2#2"
	for name, then := range map[string]Event{
		"gossip loses it":  PeerLeft{Identifier: "n2"},
		"it was restarted": PeerReport{Report: r},
	} {
		l := startGroup("certificate has expired")
		l.step(then)
		if got := l.orders(); len(got) != 1 || !strings.HasPrefix(got[0], "start_process shop:db") {
			t.Errorf("%s: orders %q", name, got)
		}
	}
}
