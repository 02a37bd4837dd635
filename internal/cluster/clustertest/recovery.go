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

// drawRecoveryCheck picks a random final action for an idle cluster. The action tests that the cluster still
// honors the user's requests after a fault.
func (p *plan) drawRecoveryCheck(rnd *rand.Rand, known bool) action {
	nick := pick(rnd, p.cfg.Nodes...)
	name := pick(rnd, survivors...)
	by := drawTime(rnd, -time.Hour, time.Hour)
	if !known {
		return action{}
	}
	ways := []string{"loss", "withdrawal", "end"}
	switch rnd.IntN(6) {
	case 0:
		return action{Do: "stop after skewed crash", Node: nick, Name: name, Time: by}
	case 1:
		return action{Do: "crash without Master", Node: nick}
	case 2, 3:
		return action{Do: pick(rnd, "lose Master during drain", "lose Master during restart"), Node: nick, Name: name,
			Time: drawTime(rnd, 0, 2*time.Second), Departure: pick(rnd, ways...)}
	case 4:
		switch kind := rnd.IntN(len(ways) + 3); {
		case kind < len(ways):
			return action{Do: "lose during restart", Node: nick, Name: name, Departure: ways[kind]}
		case kind == len(ways):
			return action{Do: "stop during restart", Node: nick, Name: name}
		}
		return action{Do: "restart single instance"}
	}
	return action{Do: "lose Master after wait_exit", Returns: rnd.IntN(2) == 0}
}

// processView returns this node's view of the named process.
func (n *Node) processView(name string) *cluster.ProcessView {
	ns := process.ParseNamespec(name)
	return n.core.View().Application(ns.Group).Process(ns.Process)
}

// stopAfterSkewedCrash crashes a process on a node whose clock is wrong. It checks that a later start and stop
// by the user take precedence over the crash, despite its timestamp.
func (w *World) stopAfterSkewedCrash(n *Node, name string, by time.Duration) error {
	n.JumpClock(by)
	stop := func() {
		w.nodes[0].SendRequest(cluster.StopProcesses{Namespec: name})
		w.RunUntilIdle(w.quietTime / 4)
	}
	stop()
	n.StartLocal(name)
	w.RunUntilIdle(w.quietTime / 4)
	n.Crash(name)
	w.RunUntilIdle(w.quietTime / 4)
	w.nodes[0].SendRequest(cluster.StartProcesses{Namespec: name})
	w.RunUntilIdle(w.quietTime / 4)
	if w.nodes[0].processView(name).State != process.Running {
		// No node can run the process, so there is nothing more to test.
		return w.CheckSettled()
	}
	stop()
	if s := w.nodes[0].processView(name).State; s != process.Stopped {
		return fmt.Errorf("%s was stopped and is %s", name, s)
	}
	return w.CheckSettled()
}

// master returns the node that the first node regards as the Master.
func (w *World) master() *Node { return w.find(w.nodes[0].modes.Master) }

// isUp reports whether the named process is RUNNING on any live node.
func (w *World) isUp(name string) bool {
	return slices.ContainsFunc(w.liveNodes(), func(n *Node) bool {
		return n.find(process.ParseNamespec(name)).info.State == process.Running
	})
}

// lazyRules returns a function that parses the given XML rules on its first call and caches the result.
func lazyRules(text string) func() *rules.Set {
	return sync.OnceValue(func() *rules.Set {
		set, problems := rules.Parse("shop.xml", []byte("<root>"+text+"</root>"))
		if len(problems) > 0 {
			panic(problems)
		}
		return set
	})
}

var (
	// onDemandRules make the initial distribution start nothing, so a stopped process only starts again if the
	// cluster remembers a pending start for it.
	onDemandRules = lazyRules(`<application name="shop"><programs>
		<program name="db"><start_sequence>1</start_sequence><running_failure_strategy>RESTART_PROCESS</running_failure_strategy></program>
		<program name="web"><start_sequence>2</start_sequence><running_failure_strategy>RESTART_APPLICATION</running_failure_strategy></program>
	</programs></application>`)
	// waitExitRules define a program that must run to completion before the next program starts.
	waitExitRules = lazyRules(`<application name="shop"><start_sequence>1</start_sequence><programs>
		<program name="load"><start_sequence>1</start_sequence><wait_exit>true</wait_exit></program>
		<program name="db"><start_sequence>2</start_sequence></program>
	</programs></application>`)
	// singleInstanceRules define an application whose processes must all run on the same node.
	singleInstanceRules = lazyRules(`<application name="shop"><distribution>SINGLE_INSTANCE</distribution><programs>
		<program name="db"><start_sequence>1</start_sequence><expected_loading>30</expected_loading></program>
		<program name="web"><start_sequence>2</start_sequence><expected_loading>30</expected_loading></program>
	</programs></application>`)
)

// useRules makes the nodes use the given rules until they are restarted.
func useRules(set *rules.Set, nodes ...*Node) {
	for _, n := range nodes {
		n.cfg.Rules = set
		n.step(cluster.LocalRules{Rules: set})
	}
}

// runOnlyOn gives all nodes the onDemandRules, and moves the named process to node n.
func (w *World) runOnlyOn(n *Node, name string) {
	useRules(onDemandRules(), w.nodes...)
	n.SendRequest(cluster.StopProcesses{Namespec: name})
	w.RunUntilIdle(w.quietTime / 4)
	n.StartLocal(name)
	w.RunUntilIdle(w.quietTime / 4)
}

// crashWithoutMaster crashes a process after the Master has died, but before the other nodes have noticed. It
// checks that the cluster restarts the process later.
func (w *World) crashWithoutMaster(n *Node) error {
	const name = "shop:web"
	m := w.master()
	if m == n {
		return nil
	}
	w.runOnlyOn(n, name)
	m.Kill()
	w.Run(minLoss / 2)
	n.Crash(name)
	w.RunUntilIdle(w.quietTime / 2)
	if !w.isUp(name) {
		return fmt.Errorf("%s crashed when the Master was lost, and stays down", name)
	}
	return w.CheckSettled()
}

// beginRestart makes a node start to restart a process, and returns while the process is still stopping. It
// returns false if the process could not run on that node.
func (w *World) beginRestart(n *Node, name string) bool {
	w.runOnlyOn(n, name)
	ch := n.findConfigured(process.ParseNamespec(name))
	if ch.info.State != process.Running {
		return false
	}
	n.restart(ch)
	w.Run(minLoss / 2)
	return true
}

// stopDuringRestart stops a process while its node is restarting it, and checks that the process stays down.
func (w *World) stopDuringRestart(n *Node, name string) error {
	if !w.beginRestart(n, name) {
		return nil
	}
	w.nodes[0].SendRequest(cluster.StopProcesses{Namespec: name})
	w.RunUntilIdle(w.quietTime / 2)
	if w.isUp(name) {
		return fmt.Errorf("%s was stopped during its restart, and is up again", name)
	}
	return w.CheckSettled()
}

// loseDuringRestart removes a node while it is restarting a process, and checks that the process runs again on
// another node.
func (w *World) loseDuringRestart(n *Node, name string, depart func(*Node)) error {
	if len(w.nodes) == 1 || !w.beginRestart(n, name) {
		return nil
	}
	depart(n)
	w.RunUntilIdle(w.quietTime / 2)
	if !w.isUp(name) {
		return fmt.Errorf("%s was being restarted by its node, and stays down", name)
	}
	return w.CheckSettled()
}

// departures lists the ways in which a node can leave the cluster.
var departures = map[string]func(*Node){
	"loss":       (*Node).Kill,
	"withdrawal": func(n *Node) { n.SetAvailability(cluster.Withdrawn) },
	"end":        func(n *Node) { n.Shutdown(false) },
}

// loseMasterDuringMove checks that a process on n runs again after an interrupted move or restart. It drains n
// or asks the Master for a restart, and then removes the Master by calling depart.
//
// If n itself is the Master, the drain case is skipped. In the restart case, the next node stands in for the
// Master: that node receives the request, and that node is removed.
func (w *World) loseMasterDuringMove(n *Node, name string, drain bool, after time.Duration, depart func(*Node)) error {
	m := w.master()
	if m == n {
		if drain {
			return nil
		}
		m = w.nodes[(n.index+1)%len(w.nodes)]
	}
	w.runOnlyOn(n, name)
	if drain {
		n.SetAvailability(cluster.Draining)
	} else {
		m.SendRequest(cluster.RestartProcesses{Namespec: name})
	}
	w.Run(after)
	depart(m)
	w.RunUntilIdle(w.quietTime / 2)
	if !w.isUp(name) {
		return fmt.Errorf("%s was to be started again when the Master was lost, and stays down", name)
	}
	return w.CheckSettled()
}

// loseMasterAfterWaitExit kills the Master and its processes after a wait_exit program has exited as expected.
// It checks that the program runs again only if nothing of its application is left, and never on a node where it has
// succeeded since that node started.
func (w *World) loseMasterAfterWaitExit(returnsAtOnce bool) error {
	const name = "shop:load"
	useRules(waitExitRules(), w.nodes...)
	m := w.master()
	m.SendRequest(cluster.StopProcesses{Namespec: "shop:*"})
	w.RunUntilIdle(w.quietTime / 4)
	m.SendRequest(cluster.StartApplication{Name: "shop"})
	w.RunUntilIdle(w.quietTime / 4)
	if w.nodes[0].processView(name).Shown != process.Exited {
		// No node can run the process, so there is nothing more to test.
		return w.CheckSettled()
	}
	starts := func() (list []float64) {
		for _, n := range w.nodes {
			list = append(list, n.find(process.ParseNamespec(name)).info.Start)
		}
		return list
	}
	before := starts()
	var hadSucceeded []bool
	for _, n := range w.nodes {
		info := n.find(process.ParseNamespec(name)).info
		hadSucceeded = append(hadSucceeded, info.State == process.Exited && info.Expected)
	}
	leavesNothing := slices.Equal(w.nodesRunning("shop:db"), []string{m.label})
	m.Kill()
	w.Run(minLoss / 2)
	if !returnsAtOnce {
		w.RunUntilIdle(w.quietTime / 4)
	}
	m.Start()
	useRules(waitExitRules(), m)
	w.RunUntilIdle(w.quietTime / 2)
	for i, at := range starts() {
		mayRunAgain := leavesNothing && (w.nodes[i] == m || !hadSucceeded[i])
		if at != 0 && at != before[i] && !mayRunAgain {
			return fmt.Errorf("%s was done, and ran again on %s after the loss of the Master", name, w.nodes[i].id.Nick)
		}
	}
	return w.CheckSettled()
}

// restartSingleInstance restarts one program of a SINGLE_INSTANCE application, and checks that the
// application's programs stay on the same node.
func (w *World) restartSingleInstance() error {
	useRules(singleInstanceRules(), w.nodes...)
	m := w.master()
	for _, r := range []cluster.Request{
		cluster.StopProcesses{Namespec: "shop:*"},
		cluster.StartApplication{Strategy: rules.LessLoaded, Name: "shop"},
		cluster.RestartProcesses{Strategy: rules.LessLoaded, Namespec: "shop:web"},
	} {
		m.SendRequest(r)
		w.RunUntilIdle(w.quietTime / 4)
	}
	if db, web := m.processView("shop:db").Running, m.processView("shop:web").Running; !slices.Equal(db, web) {
		return fmt.Errorf("shop:db runs on %q and shop:web on %q", db, web)
	}
	return w.CheckSettled()
}
