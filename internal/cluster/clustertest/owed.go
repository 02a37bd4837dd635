package clustertest

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// owed draws what is done with a cluster at rest, to see whether it keeps to what its user wants.
func (p *plan) owed(rnd *rand.Rand, known bool) act {
	nick := pick(rnd, p.cfg.Nodes...)
	name := pick(rnd, survivors...)
	by := time.Duration(rnd.Int64N(int64(2*time.Hour))) - time.Hour
	if !known {
		return act{}
	}
	switch rnd.IntN(6) {
	case 0:
		return act{
			text: fmt.Sprintf("%s ends on %s, whose clock is off by %s, and is stopped", name, nick, by),
			do:   func(w *World) error { return w.stopForGood(w.Node(nick), name, by) },
		}
	case 1:
		return act{
			text: "loss of the Master, and a crash on " + nick,
			do:   func(w *World) error { return w.crashUnseen(w.Node(nick)) },
		}
	case 2, 3:
		drain := rnd.IntN(2) == 0
		after := time.Duration(rnd.Int64N(int64(2 * time.Second)))
		how := departures[rnd.IntN(len(departures))]
		return act{
			text: fmt.Sprintf("%s of the Master, %s after %s was to leave %s (by a drain: %v)", how.name, after,
				name, nick, drain),
			do: func(w *World) error { return w.loseMasterAmid(w.Node(nick), name, drain, after, how.of) },
		}
	case 4:
		switch kind := rnd.IntN(len(departures) + 3); {
		case kind < len(departures):
			return act{
				text: fmt.Sprintf("%s of %s while it restarts %s", departures[kind].name, nick, name),
				do:   func(w *World) error { return w.loseAmidRestart(w.Node(nick), name, departures[kind].of) },
			}
		case kind == len(departures):
			return act{
				text: fmt.Sprintf("stop of %s while %s restarts it", name, nick),
				do:   func(w *World) error { return w.stopAmidRestart(w.Node(nick), name) },
			}
		}
		return act{text: "restart of shop:web, which is to stay where shop:db is", do: (*World).restartGathered}
	}
	back := rnd.IntN(2) == 0
	return act{
		text: fmt.Sprintf("loss of the Master when a wait_exit program is done (back at once: %v)", back),
		do:   func(w *World) error { return w.loseMasterWhenDone(back) },
	}
}

// shown is a process as a node sees it.
func (n *Node) shown(name string) *cluster.ProcessView {
	ns := process.ParseNamespec(name)
	return n.core.View().Application(ns.Group).Process(ns.Process)
}

// stopForGood has a process crash on a node whose clock is wrong. When its user starts and stops it later, that is what counts.
func (w *World) stopForGood(n *Node, name string, by time.Duration) error {
	n.Jump(by)
	stop := func() {
		w.nodes[0].Ask(cluster.StopProcesses{Namespec: name})
		w.Rest(w.quietTime / 4)
	}
	stop()
	n.StartLocal(name)
	w.Rest(w.quietTime / 4)
	n.Crash(name)
	w.Rest(w.quietTime / 4)
	w.nodes[0].Ask(cluster.StartProcesses{Namespec: name})
	w.Rest(w.quietTime / 4)
	if w.nodes[0].shown(name).State != process.Running {
		return w.CheckSettled() // no node can take it
	}
	stop()
	if s := w.nodes[0].shown(name).State; s != process.Stopped {
		return fmt.Errorf("%s was stopped and is %s", name, s)
	}
	return w.CheckSettled()
}

// master is the node that all follow.
func (w *World) master() *Node { return w.find(w.nodes[0].modes.Master) }

// isUp reports whether a process runs somewhere.
func (w *World) isUp(name string) bool {
	return slices.ContainsFunc(w.up(), func(n *Node) bool {
		return n.find(process.ParseNamespec(name)).info.State == process.Running
	})
}

// shopRules returns rules that are made of one application.
func shopRules(text string) func() *rules.Set {
	return sync.OnceValue(func() *rules.Set {
		set, problems := rules.Parse("shop.xml", []byte("<root>"+text+"</root>"))
		if len(problems) > 0 {
			panic(problems)
		}
		return set
	})
}

var (
	// onDemand are rules with which no distribution starts anything: what is down stays down unless somebody owes its start.
	onDemand = shopRules(`<application name="shop"><programs>
		<program name="db"><start_sequence>1</start_sequence><running_failure_strategy>RESTART_PROCESS</running_failure_strategy></program>
		<program name="web"><start_sequence>2</start_sequence><running_failure_strategy>RESTART_APPLICATION</running_failure_strategy></program>
	</programs></application>`)
	// loadedFirst are rules with a program that is to run once before the others.
	loadedFirst = shopRules(`<application name="shop"><start_sequence>1</start_sequence><programs>
		<program name="load"><start_sequence>1</start_sequence><wait_exit>true</wait_exit></program>
		<program name="db"><start_sequence>2</start_sequence></program>
	</programs></application>`)
	// gathered are rules with an application that runs on one node.
	gathered = shopRules(`<application name="shop"><distribution>SINGLE_INSTANCE</distribution><programs>
		<program name="db"><start_sequence>1</start_sequence><expected_loading>30</expected_loading></program>
		<program name="web"><start_sequence>2</start_sequence><expected_loading>30</expected_loading></program>
	</programs></application>`)
)

// useRules has nodes use other rules until they are restarted.
func useRules(set *rules.Set, nodes ...*Node) {
	for _, n := range nodes {
		n.cfg.Rules = set
		n.step(cluster.LocalRules{Rules: set})
	}
}

// restOn gives all nodes the rules onDemand, and has the process run on one of them.
func (w *World) restOn(n *Node, name string) {
	useRules(onDemand(), w.nodes...)
	n.Ask(cluster.StopProcesses{Namespec: name})
	w.Rest(w.quietTime / 4)
	n.StartLocal(name)
	w.Rest(w.quietTime / 4)
}

// crashUnseen has a process crash when the Master is gone and nobody has noticed. It is up again when they have.
func (w *World) crashUnseen(n *Node) error {
	const name = "shop:web"
	m := w.master()
	if m == n {
		return nil
	}
	w.restOn(n, name)
	m.Kill()
	w.Run(minLoss / 2)
	n.Crash(name)
	w.Rest(w.quietTime / 2)
	if !w.isUp(name) {
		return fmt.Errorf("%s crashed when the Master was lost, and stays down", name)
	}
	return w.CheckSettled()
}

// amidRestart has a node tell of the stop of a process, but not yet of its new start. It reports whether the process could run there.
func (w *World) amidRestart(n *Node, name string) bool {
	w.restOn(n, name)
	ch := n.configured(process.ParseNamespec(name))
	if ch.info.State != process.Running {
		return false
	}
	n.restart(ch)
	w.Run(minLoss / 2)
	return true
}

// stopAmidRestart stops a process that its node is restarting. It must stay down.
func (w *World) stopAmidRestart(n *Node, name string) error {
	if !w.amidRestart(n, name) {
		return nil
	}
	w.nodes[0].Ask(cluster.StopProcesses{Namespec: name})
	w.Rest(w.quietTime / 2)
	if w.isUp(name) {
		return fmt.Errorf("%s was stopped during its restart, and is up again", name)
	}
	return w.CheckSettled()
}

// loseAmidRestart takes a node away that is restarting a process. The process must not stay down.
func (w *World) loseAmidRestart(n *Node, name string, depart func(*Node)) error {
	if len(w.nodes) == 1 || !w.amidRestart(n, name) {
		return nil
	}
	depart(n)
	w.Rest(w.quietTime / 2)
	if !w.isUp(name) {
		return fmt.Errorf("%s was being restarted by its node, and stays down", name)
	}
	return w.CheckSettled()
}

// departures are the ways in which a node goes.
var departures = []struct {
	name string
	of   func(*Node)
}{
	{name: "loss", of: (*Node).Kill},
	{name: "withdrawal", of: func(n *Node) { n.Take(cluster.Withdrawn) }},
	{name: "end", of: func(n *Node) { n.End(false) }},
}

// loseMasterAmid has the Master go while a process is moved or restarted, or another node that was asked to restart it on the Master. It is up again after
// that.
func (w *World) loseMasterAmid(n *Node, name string, drain bool, after time.Duration, depart func(*Node)) error {
	m := w.master()
	if m == n {
		if drain {
			return nil
		}
		m = w.nodes[(n.rank+1)%len(w.nodes)]
	}
	w.restOn(n, name)
	if drain {
		n.Take(cluster.Draining)
	} else {
		m.Ask(cluster.RestartProcesses{Namespec: name})
	}
	w.Run(after)
	depart(m)
	w.Rest(w.quietTime / 2)
	if !w.isUp(name) {
		return fmt.Errorf("%s was to be started again when the Master was lost, and stays down", name)
	}
	return w.CheckSettled()
}

// loseMasterWhenDone loses the Master with all that it ran, when a wait_exit program has ended as expected. It does not run again.
func (w *World) loseMasterWhenDone(back bool) error {
	const name = "shop:load"
	useRules(loadedFirst(), w.nodes...)
	m := w.master()
	m.Ask(cluster.StopProcesses{Namespec: "shop:*"})
	w.Rest(w.quietTime / 4)
	m.Ask(cluster.StartApplication{Name: "shop"})
	w.Rest(w.quietTime / 4)
	if w.nodes[0].shown(name).Shown != process.Exited {
		return w.CheckSettled() // no node can take it
	}
	starts := func() (list []float64) {
		for _, n := range w.nodes {
			list = append(list, n.find(process.ParseNamespec(name)).info.Start)
		}
		return list
	}
	before := starts()
	m.Kill()
	w.Run(minLoss / 2)
	if !back {
		w.Rest(w.quietTime / 4)
	}
	m.Start()
	useRules(loadedFirst(), m)
	w.Rest(w.quietTime / 2)
	for i, at := range starts() {
		if at != 0 && at != before[i] {
			return fmt.Errorf("%s was done, and ran again on %s after the loss of the Master", name, w.nodes[i].id.Nick)
		}
	}
	return w.CheckSettled()
}

// restartGathered restarts one program of an application that runs on one node. It stays together.
func (w *World) restartGathered() error {
	useRules(gathered(), w.nodes...)
	m := w.master()
	for _, r := range []cluster.Request{
		cluster.StopProcesses{Namespec: "shop:*"},
		cluster.StartApplication{Strategy: rules.LessLoaded, Name: "shop"},
		cluster.RestartProcesses{Strategy: rules.LessLoaded, Namespec: "shop:web"},
	} {
		m.Ask(r)
		w.Rest(w.quietTime / 4)
	}
	if db, web := m.shown("shop:db").Running, m.shown("shop:web").Running; !slices.Equal(db, web) {
		return fmt.Errorf("shop:db runs on %q and shop:web on %q", db, web)
	}
	return w.CheckSettled()
}
