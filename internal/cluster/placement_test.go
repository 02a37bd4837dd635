package cluster

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// TestBest checks each starting strategy against various node and host loads, including ties.
func TestBest(t *testing.T) {
	type load struct{ own, machine int }
	for _, c := range []struct {
		name  string
		loads []load
		// want is indexed by strategy: CONFIG, LESS_LOADED, MOST_LOADED, LOCAL, LESS_LOADED_NODE,
		// MOST_LOADED_NODE.
		want [6]int
	}{
		{"one", []load{{10, 10}}, [6]int{0, 0, 0, 0, 0, 0}},
		{"all different", []load{{20, 20}, {10, 10}, {30, 30}}, [6]int{0, 1, 2, 0, 1, 2}},
		{"all the same: the first for the least, the last for the most", []load{{5, 5}, {5, 5}, {5, 5}},
			[6]int{0, 0, 2, 0, 0, 2}},
		{"same own load: the machine decides", []load{{10, 40}, {10, 20}, {10, 60}}, [6]int{0, 1, 2, 0, 1, 2}},
		{"same machine load: the own one decides", []load{{20, 50}, {10, 50}, {30, 50}}, [6]int{0, 1, 2, 0, 1, 2}},
		{"busy node on an idle machine", []load{{40, 40}, {10, 70}, {30, 70}}, [6]int{0, 1, 0, 0, 0, 2}},
		{"empty", []load{{0, 0}, {0, 0}}, [6]int{0, 0, 1, 0, 0, 1}},
	} {
		var list []candidate
		for _, l := range c.loads {
			list = append(list, candidate{nodeLoad: l.own, hostLoad: l.machine})
		}
		for strategy, want := range c.want {
			if got := bestCandidate(list, rules.StartingStrategy(strategy)); got != want {
				t.Errorf("%s, %s: %d, want %d", c.name, rules.StartingStrategy(strategy), got, want)
			}
		}
	}
}

const loadRules = `
<application name="base"><programs>
	<program name="w20"><expected_loading>20</expected_loading></program>
	<program name="w30"><expected_loading>30</expected_loading></program>
	<program name="w40"><expected_loading>40</expected_loading></program></programs></application>
<application name="x"><programs>
	<program name="x60"><expected_loading>60</expected_loading></program>
	<program name="x61"><expected_loading>61</expected_loading></program>
	<program name="some"><identifiers>n3,n2</identifiers></program></programs></application>`

// TestChoose checks the node filters, the load limit and the rejection messages.
func TestChoose(t *testing.T) {
	names := []string{"base:w20", "base:w30", "base:w40", "x:x60", "x:x61", "x:some"}
	loaded := func(t *testing.T) *lab {
		l := operation(t, loadRules, nil, names...)
		l.process("n1", "base:w20", process.Starting, process.Running)
		l.process("n2", "base:w30", process.Starting, process.Running)
		l.process("n3", "base:w40", process.Starting, process.Running)
		return l
	}
	for _, c := range []struct {
		name     string
		tune     func(*lab)
		process  string
		strategy rules.StartingStrategy
		want     string // want is the chosen node, or the rejection message.
	}{
		{"CONFIG", nil, "x:x60", rules.Config, "n1"},
		{"CONFIG by the rule", nil, "x:some", rules.Config, "n3"},
		{"LESS_LOADED", nil, "x:some", rules.LessLoaded, "n2"},
		{"MOST_LOADED", nil, "x:x60", rules.MostLoaded, "n3"},
		{"LOCAL", nil, "x:x60", rules.Local, "n1"},
		{"LOCAL against the rule", nil, "x:some", rules.Local,
			"n3: it is not the local instance; n2: it is not the local instance"},
		{"exactly 100", nil, "x:x60", rules.MostLoadedNode, "n3"},
		{"over 100 here and there", nil, "x:x61", rules.MostLoaded, "n2"},
		{"over 100 everywhere", func(l *lab) {
			l.process("n1", "x:x60", process.Starting)
			l.process("n2", "x:x60", process.Starting)
		}, "x:x61", rules.Config, "n1: its expected load 80+61 would exceed 100; n2: its expected load 90+61 would exceed 100; n3: its expected load 40+61 would exceed 100"},
		{"a shared machine", func(l *lab) {
			for _, n := range l.c.nodes {
				n.id.Machine = "host"
			}
		}, "x:x60", rules.Config, "n1: its expected load 90+60 would exceed 100; n2: its expected load 90+60 would exceed 100; n3: its expected load 90+60 would exceed 100"},
		{"a node that is gone", func(l *lab) { l.step(PeerLeft{Identifier: "n3"}) }, "x:some", rules.Config, "n2"},
		{"nobody left", func(l *lab) {
			l.step(PeerLeft{Identifier: "n3"})
			l.step(PeerLeft{Identifier: "n2"})
		}, "x:some", rules.Config, "n3: it is STOPPED; n2: it is STOPPED"},
		{"not configured", func(l *lab) {
			ns := process.ParseNamespec("x:some")
			l.delta("n3", Delta{Removed: &ns})
		}, "x:some", rules.Config, "n2"},
		{"disabled", func(l *lab) {
			for _, nick := range []string{"n2", "n3"} {
				info := stopped("x:some")
				info.Disabled = true
				l.info(nick, info)
			}
		}, "x:some", rules.LessLoaded, "n3: x:some is disabled; n2: x:some is disabled"},
	} {
		t.Run(c.name, func(t *testing.T) {
			l := loaded(t)
			if c.tune != nil {
				c.tune(l)
			}
			p := l.proc(c.process)
			n, rejected := l.c.chooseNode(l.c.possibleNodes(p), c.strategy, p.rules.ExpectedLoad, l.c.runningFilter,
				configuredFilter(p))
			got := rejected.String()
			if n != nil {
				got = n.id.Nick
			}
			if got != c.want {
				t.Errorf("%s, want %s", got, c.want)
			}
		})
	}
	if got := (rejections{}).String(); got != "no instance is allowed by the rules" {
		t.Errorf("%q", got)
	}
}

// TestLoads checks that the load of a node always equals the sum for the processes that are up on it.
func TestLoads(t *testing.T) {
	l := operation(t, loadRules, nil, "base:w20", "base:w30")
	want := func(loads ...int) {
		t.Helper()
		for i, n := range l.c.nodes {
			if n.load != loads[i] {
				t.Errorf("load of %s is %d, want %d", n, n.load, loads[i])
			}
		}
	}
	l.process("n1", "base:w20", process.Starting)
	want(20, 0, 0)
	l.process("n2", "base:w20", process.Starting, process.Running)
	l.process("n2", "base:w30", process.Starting)
	want(20, 50, 0)
	l.process("n1", "base:w20", process.Backoff, process.Fatal)
	want(0, 50, 0)
	l.process("n2", "base:w30", process.Running, process.Stopping)
	want(0, 20, 0)
	l.process("n2", "base:w30", process.Stopped)
	ns := process.ParseNamespec("base:w20")
	l.delta("n2", Delta{Removed: &ns})
	want(0, 0, 0)
	l.process("n3", "base:w30", process.Starting)
	l.step(PeerLeft{Identifier: "n3"})
	want(0, 0, 0)
}

// TestRequestedLoads checks that a placement counts the other starts of the same Step, including reserved
// starts and those of other applications.
func TestRequestedLoads(t *testing.T) {
	text := `
<application name="a"><start_sequence>1</start_sequence><programs><program pattern="p"><start_sequence>1</start_sequence><expected_loading>60</expected_loading></program></programs></application>
<application name="b"><start_sequence>1</start_sequence><programs><program name="q"><start_sequence>1</start_sequence><expected_loading>60</expected_loading></program></programs></application>
<application name="c"><start_sequence>1</start_sequence><distribution>SINGLE_INSTANCE</distribution><programs>
	<program name="r"><start_sequence>1</start_sequence><expected_loading>10</expected_loading></program>
	<program name="s"><start_sequence>2</start_sequence><expected_loading>30</expected_loading></program></programs></application>
<application name="d"><start_sequence>1</start_sequence><programs><program name="t"><start_sequence>1</start_sequence><expected_loading>20</expected_loading></program></programs></application>`
	names := []string{"a:p1", "a:p2", "b:q", "c:r", "c:s", "d:t"}
	l := newLab(t, text, nil, names...)
	l.join("n2", names...)
	l.join("n3", names...)
	l.wantOrders("start_process a:p1 on n1", "start_process a:p2 on n2", "start_process b:q on n3",
		"start_process c:r on n1", "start_process d:t on n2")
}

// TestGathered checks that an application which stays together is placed on a node that has all its programs
// and enough capacity.
func TestGathered(t *testing.T) {
	const text = `<application name="app_2"><distribution>DISTRIBUTION</distribution><identifiers>IDENTIFIERS</identifiers><programs>
		<program name="a"><start_sequence>1</start_sequence><expected_loading>50</expected_loading></program>
		<program name="b"><start_sequence>2</start_sequence><expected_loading>20</expected_loading></program>
		<program name="extra"/></programs></application>
		<application name="base"><programs><program name="w"><expected_loading>40</expected_loading></program></programs></application>`
	for _, c := range []struct {
		distribution, identifiers string
		tune                      func(*lab)
		want                      []string // want lists the expected nodes of the processes a and b.
	}{
		{"SINGLE_INSTANCE", "*", nil, []string{"n1", "n1"}},
		{"SINGLE_INSTANCE", "n3,n2", nil, []string{"n3", "n3"}},
		{"SINGLE_INSTANCE", "#", nil, []string{"n2", "n2"}},
		{"SINGLE_INSTANCE", "#,n3,n1", nil, []string{"n1", "n1"}},
		{"SINGLE_INSTANCE", "*", func(l *lab) {
			l.process("n1", "base:w", process.Starting, process.Running)
		}, []string{"n2", "n2"}},
		{"SINGLE_INSTANCE", "*", func(l *lab) {
			l.step(LocalRemoved{Namespec: process.ParseNamespec("app_2:extra")})
		}, []string{"n2", "n2"}},
		{"SINGLE_INSTANCE", "n9", nil, nil},
		{"SINGLE_NODE", "*", nil, []string{"n1", "n1"}},
		{"SINGLE_NODE", "n3,n2", func(l *lab) { share(l, "n2", "n3") }, []string{"n3", "n3"}},
		{"SINGLE_NODE", "n3,n2", func(l *lab) {
			share(l, "n2", "n3")
			ns := process.ParseNamespec("app_2:a")
			l.delta("n3", Delta{Removed: &ns})
		}, []string{"n2", "n3"}},
		{"SINGLE_NODE", "*", func(l *lab) {
			share(l, "n1", "n2")
			l.process("n2", "base:w", process.Starting, process.Running)
		}, []string{"n3", "n3"}},
	} {
		l := operation(t, strings.NewReplacer("DISTRIBUTION", c.distribution, "IDENTIFIERS",
			c.identifiers).Replace(text), nil,
			"app_2:a", "app_2:b", "app_2:extra", "base:w")
		if c.tune != nil {
			c.tune(l)
		}
		l.ask(StartApplication{Name: "app_2"})
		var got []string
		for _, name := range []string{"app_2:a", "app_2:b"} {
			if o := l.orders(); len(o) == 1 {
				got = append(got, strings.Fields(o[0])[3])
				l.process(got[len(got)-1], name, process.Starting, process.Running)
			}
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s %s: %v, want %v", c.distribution, c.identifiers, got, c.want)
		}
	}
}

// share puts nodes on one machine.
func share(l *lab, nicks ...string) {
	for _, nick := range nicks {
		l.c.byID[nick].id.Machine = "shared"
	}
}

// TestGatheredNodeLost checks what happens to the starts that were reserved on a node which is then lost.
func TestGatheredNodeLost(t *testing.T) {
	text := `<application name="app"><distribution>SINGLE_INSTANCE</distribution><identifiers>n3</identifiers><programs>
		<program name="a"><start_sequence>1</start_sequence></program><program name="b"><start_sequence>2</start_sequence></program></programs></application>`
	l := operation(t, text, nil, "app:a", "app:b")
	l.ask(StartApplication{Name: "app", Wait: true})
	l.process("n3", "app:a", process.Starting)
	l.step(PeerLeft{Identifier: "n3"})
	if p := l.proc("app:b"); p.displayState() != process.Fatal ||
		!l.logged("no resource available (n3: it is STOPPED)") {
		t.Errorf("app:b is %s", p.displayState())
	}
	if got := l.answer(l.asked); got != "NOT_RUNNING: app" {
		t.Errorf("%s", got)
	}
}

// TestRulesOfJob checks that a running job keeps its distribution rule when the rules change.
func TestRulesOfJob(t *testing.T) {
	const text = `<application name="app"><distribution>DISTRIBUTION</distribution><programs>
		<program name="a"><start_sequence>1</start_sequence></program><program name="b"><start_sequence>2</start_sequence></program></programs></application>`
	for _, now := range []string{"ALL_INSTANCES", "SINGLE_INSTANCE"} {
		l := operation(t, strings.ReplaceAll(text, "DISTRIBUTION", now), nil, "app:a", "app:b")
		l.ask(StartApplication{Name: "app", Wait: true})
		set, problems := rules.Parse("rules.xml",
			[]byte("<root>"+strings.ReplaceAll(text, "DISTRIBUTION", "SINGLE_INSTANCE")+"</root>"))
		if len(problems) > 0 {
			t.Fatal(problems)
		}
		l.step(LocalRules{Rules: set})
		l.process("n1", "app:a", process.Starting, process.Running)
		l.wantOrders("start_process app:b on n1")
	}
}

// TestAssignments checks that # assigns nodes round-robin, that @ uses each node once, and that assignments are
// final.
func TestAssignments(t *testing.T) {
	const text = `<application name="work"><programs><program pattern="p_"><identifiers>IDENTIFIERS</identifiers><start_sequence>1</start_sequence></program></programs></application>`
	for identifiers, want := range map[string]string{
		"#":       "n1 n2 n3 n1 n2",
		"@":       "n1 n2 n3 - -",
		"#,n3,n2": "n3 n2 n3 n2 n3",
		"@,n3":    "n3 - - - -",
		"#,n9":    "- - - - -",
		"@,*":     "n1 n2 n3 - -",
	} {
		var names []string
		for _, i := range []int{4, 0, 2, 1, 3} { // The process index decides, and not the order of arrival.
			names = append(names, fmt.Sprintf("work:p_%02d", i))
		}
		l := operation(t, strings.ReplaceAll(text, "IDENTIFIERS", identifiers), nil, names...)
		assigned := func() string {
			var got []string
			for i := range 5 {
				p := l.proc(fmt.Sprintf("work:p_%02d", i))
				ids := l.c.buildProcessView(p).Identifiers
				if len(ids) == 0 {
					ids = []string{"-"}
				}
				got = append(got, ids...)
			}
			return strings.Join(got, " ")
		}
		if got := assigned(); got != "- - - - -" {
			t.Errorf("%s: assigned at once: %s", identifiers, got)
		}
		l.ask(TestStartApplication{Name: "work"})
		if got := assigned(); got != want {
			t.Errorf("%s: %s, want %s", identifiers, got, want)
		}
	}
	// A process that is added later gets a free node, or else the least used node.
	l := operation(t, strings.ReplaceAll(text, "IDENTIFIERS", "#"), nil, "work:p_00", "work:p_01")
	l.ask(TestStartApplication{Name: "work"})
	l.info("n1", stopped("work:p_02"))
	l.info("n3", stopped("work:p_02"))
	l.ask(StartProcesses{Namespec: "work:p_02"})
	l.wantOrders("start_process work:p_02 on n3")
}

// An update adds processes one by one and in the order of their names, so p_10 arrives before p_2.
func TestAssignmentIgnoresOrderOfArrival(t *testing.T) {
	const text = `<application name="work"><programs><program pattern="p_"><identifiers>IDENTIFIERS</identifiers></program></programs></application>`
	for identifiers, want := range map[string]string{
		"#": "n1 n2 n3 n1 n2 n3 n1 n2 n3 n1 n2 n3",
		"@": "n1 n2 n3 - - - - - - - - -",
	} {
		for _, order := range [][]int{
			{0, 1, 10, 11, 2, 3, 4, 5, 6, 7, 8, 9},
			{11, 10, 9, 8, 7, 6, 5, 4, 3, 2, 1, 0},
			{7, 2, 11, 0, 5, 9, 1, 4, 10, 3, 8, 6},
		} {
			l := operation(t, strings.ReplaceAll(text, "IDENTIFIERS", identifiers), nil)
			got := slices.Repeat([]string{"-"}, len(order))
			for _, i := range order {
				l.info("n1", stopped(fmt.Sprintf("work:p_%d", i)))
				l.c.assignNumbered(l.c.byApp["work"])
			}
			for i := range got {
				if n := l.proc(fmt.Sprintf("work:p_%d", i)).assigned; n != nil {
					got[i] = n.id.Nick
				}
			}
			if strings.Join(got, " ") != want {
				t.Errorf("%s in the order %v: got %v, want %s", identifiers, order, got, want)
			}
		}
	}
}

// When the nodes have changed, new assignments fill the nodes that have the fewest processes.
func TestAssignmentFillsEmptiestNodes(t *testing.T) {
	const text = `<application name="work"><programs><program pattern="p_"><identifiers>#</identifiers></program></programs></application>`
	for name, tt := range map[string]struct {
		before string // before has the node of each known process, or "-" if that node was removed.
		added  []int
		want   string
	}{
		"the first node is replaced":  {before: "- n1 n2", want: "n3 n1 n2"},
		"the second node is replaced": {before: "n1 - n2 n1", want: "n1 n3 n2 n1"},
		"a node joins":                {before: "n1 n2 n1 n2", added: []int{4, 5, 6, 7}, want: "n1 n2 n1 n2 n3 n3 n1 n2"},
		"the last process is first":   {before: "n1 n2 n1 n2", added: []int{7, 6, 4, 5}, want: "n1 n2 n1 n2 n3 n3 n1 n2"},
	} {
		l := operation(t, text, nil)
		add := func(i int) *proc {
			l.info("n1", stopped(fmt.Sprintf("work:p_%d", i)))
			return l.proc(fmt.Sprintf("work:p_%d", i))
		}
		for i, nick := range strings.Fields(tt.before) {
			p := add(i)
			if at := slices.IndexFunc(l.c.nodes, func(n *node) bool { return n.id.Nick == nick }); at >= 0 {
				p.assigned = l.c.nodes[at]
			}
		}
		l.c.assignNumbered(l.c.byApp["work"])
		for _, i := range tt.added {
			add(i)
			l.c.assignNumbered(l.c.byApp["work"])
		}
		var got []string
		for i := range len(strings.Fields(tt.want)) {
			got = append(got, l.proc(fmt.Sprintf("work:p_%d", i)).assigned.id.Nick)
		}
		if strings.Join(got, " ") != tt.want {
			t.Errorf("%s: got %v, want %s", name, got, tt.want)
		}
	}
}

// The local node n1 is the first in its own node table, but it has joined the cluster last.
func TestAssignmentFollowsOrderOfJoining(t *testing.T) {
	const text = `<application name="work"><programs><program pattern="p_"><identifiers>#</identifiers></program></programs></application>
		<application pattern="console_"><distribution>SINGLE_INSTANCE</distribution><identifiers>#</identifiers></application>`
	for name, tt := range map[string]struct {
		listed int // listed is the number of nodes in Config.Instances.
		want   string
	}{
		"without supvisors_list": {listed: 1, want: "n3 n2 n1"},
		"with supvisors_list":    {listed: 3, want: "n1 n2 n3"},
	} {
		l := newLab(t, text, func(cfg *Config) {
			cfg.Instances = cfg.Instances[:tt.listed]
			cfg.Members = membersNamed("n3", "n2", "n1")
			cfg.Discovery = true
		}, "work:p_0", "work:p_1", "work:p_2", "console_1:sh", "console_2:sh", "console_3:sh")
		l.c.assignNumbered(l.c.byApp["work"])
		var processes, applications []string
		for i := range 3 {
			processes = append(processes, l.proc(fmt.Sprintf("work:p_%d", i)).assigned.id.Nick)
			applications = append(applications, l.c.applicationNodes(l.c.byApp[fmt.Sprintf("console_%d", i+1)])[0].id.Nick)
		}
		if strings.Join(processes, " ") != tt.want || strings.Join(applications, " ") != tt.want {
			t.Errorf("%s: the processes get %v and the applications %v, want %s", name, processes, applications, tt.want)
		}
	}
}

// TestPickAny checks that pickAny returns the first matching stopped process that some node can run.
func TestPickAny(t *testing.T) {
	l := operation(t, loadRules, nil, "x:x60", "x:x61", "x:some")
	match := func(s string) bool { return strings.HasPrefix(s, "x:x") }
	for _, c := range []struct {
		strategy rules.StartingStrategy
		on, want string
	}{
		{rules.Local, "n1", "x:x60"},
		// A load of 60+61 exceeds the limit on n1.
		{rules.Local, "", `FAILED: no candidate process matching "x:x"`},
		{rules.LessLoaded, "n2", "x:x61"},
		{rules.LessLoaded, "", `FAILED: no candidate process matching "x:x"`},
	} {
		if got := l.ask(StartAny{Strategy: c.strategy, Regex: "x:x", Match: match}); got != c.want {
			t.Errorf("%s, want %s", got, c.want)
		}
		if c.on != "" {
			l.wantOrders("start_process " + c.want + " on " + c.on)
			l.process(c.on, c.want, process.Starting, process.Running)
		}
	}
}
