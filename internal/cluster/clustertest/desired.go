package clustertest

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// Desired is a scenario that tests the desired state. Users start and stop processes while programs crash,
// nodes restart, groups are replaced and roll-outs send StartMissing. The scenario keeps its own model of which
// processes the users want to run.
type Desired struct {
	Seed  uint64
	Quiet bool
}

var desiredPrograms = []Program{
	{Group: "shop", Name: "db", StartSecs: 1, StopDuration: time.Second},
	{Group: "shop", Name: "web", StartSecs: 2},
	{Group: "shop", Name: "worker", StartSecs: 1},
	{Group: "shop", Name: "tool", StartSecs: 1},
}

// manualProgram is the program of desiredPrograms that has no start_sequence.
const manualProgram = "shop:tool"

func desiredRules(rnd *rand.Rand) *rules.Set {
	text := `<application name="shop">` + element("start_sequence", 1) +
		element("starting_strategy", pick(rnd, rules.Config, rules.LessLoaded, rules.MostLoaded)) + "<programs>"
	for i, p := range desiredPrograms[:3] {
		strategy := pick(rnd, rules.RunningFailureContinue, rules.RunningFailureRestartProcess,
			rules.RunningFailureRestartApplication, rules.RunningFailureStopApplication)
		text += fmt.Sprintf("<program name=%q>%s%s%s</program>", p.Name, element("start_sequence", 1+i),
			element("required", i == 0), element("running_failure_strategy", strategy))
	}
	return lazyRules(text + "</programs></application>")()
}

// Run runs the scenario, and returns the final world and the first failed check.
func (s Desired) Run() (*World, error) {
	rnd := rand.New(rand.NewPCG(s.Seed, 12))
	core := cluster.Config{Rules: desiredRules(rnd), Strict: true, SyncTimeout: 15 * time.Second}
	core.Sync[rules.SyncTimeout] = true
	w := New(Config{Seed: s.Seed, Programs: desiredPrograms, Core: core, Nodes: []string{"n1", "n2", "n3"}})
	w.quiet = s.Quiet
	w.quietTime = quietTime
	w.upgrades = pick(rnd, 0, 29)
	w.wanted = map[string]bool{"shop:db": true, "shop:web": true, "shop:worker": true}
	for _, n := range w.nodes {
		n.JumpClock(time.Duration(rnd.IntN(3)-1) * time.Hour)
	}
	w.repair()
	for range 8 {
		w.actAsUser(rnd)
		w.Run(10 * time.Second)
		w.disturbDesired(rnd)
		isRolledOut := rnd.IntN(2) == 0
		if isRolledOut {
			w.rollOut(rnd)
		}
		w.repair()
		if err := w.CheckSettled(); err != nil {
			return w, err
		}
		if err := w.checkWanted(isRolledOut); err != nil {
			return w, err
		}
	}
	return w, nil
}

// actAsUser starts or stops a random process or the whole application, through the cluster or locally on a
// node. It updates the model of the desired state accordingly.
func (w *World) actAsUser(rnd *rand.Rand) {
	n := pick(rnd, w.nodes...)
	program := pick(rnd, desiredPrograms...)
	name := program.Group + ":" + program.Name
	up := w.nodesRunning(name)
	switch choice := rnd.IntN(6); {
	case choice == 0:
		n.SendRequest(cluster.StopApplication{Name: "shop"})
		clear(w.wanted)
	case choice == 1:
		n.SendRequest(cluster.RestartApplication{Name: "shop"})
		w.wanted = map[string]bool{"shop:db": true, "shop:web": true, "shop:worker": true}
	case choice < 4 && len(up) > 0:
		w.Node(up[0]).StopLocal(name)
		delete(w.wanted, name)
	case choice < 4:
		n.StartLocal(name)
		w.wanted[name] = true
	case choice == 4:
		n.SendRequest(cluster.StopProcesses{Namespec: name})
		delete(w.wanted, name)
	default:
		n.SendRequest(cluster.RestartProcesses{Namespec: name})
		w.wanted[name] = true
	}
}

// disturbDesired takes processes down without a user request: by a crash, a node restart or a group update.
func (w *World) disturbDesired(rnd *rand.Rand) {
	n := pick(rnd, w.nodes...)
	switch rnd.IntN(3) {
	case 0:
		name := "shop:" + pick(rnd, desiredPrograms...).Name
		for _, nick := range w.nodesRunning(name) {
			w.Node(nick).Crash(name)
			// A manually started process may be a one-off task, so the cluster must not run it again.
			if name == manualProgram {
				delete(w.wanted, name)
			}
		}
	case 1:
		n.Kill()
		w.Run(time.Duration(rnd.IntN(20)) * time.Second)
		n.Start()
	default:
		w.replaceGroup(time.Duration(rnd.IntN(2)) * time.Second)
	}
}

// replaceGroup removes the group "shop" from all nodes, and adds it again after the given time.
func (w *World) replaceGroup(away time.Duration) {
	for _, n := range w.nodes {
		n.Update("shop", away)
	}
	w.Run(5 * time.Second)
}

// rollOut imitates a roll-out. It sends StartMissing to the Master twice while the cluster may still be
// repairing the last disturbance. Once the cluster is idle, it sends two more requests to random nodes.
func (w *World) rollOut(rnd *rand.Rand) {
	for range 2 {
		w.Run(time.Millisecond << rnd.IntN(13))
		for _, n := range w.nodes {
			if n.modes.Master == n.id.Identifier {
				n.SendRequest(cluster.StartMissing{Scope: []string{"shop:*"}})
			}
		}
	}
	w.RunUntilIdle(w.quietTime)
	if rnd.IntN(2) == 0 {
		w.replaceGroup(0)
	}
	for range 2 {
		pick(rnd, w.nodes...).SendRequest(cluster.StartMissing{Scope: []string{"shop:*"}})
		w.Run(100 * time.Millisecond)
	}
}

// checkDesiredOrder checks that the cluster starts only processes that the users want to run.
func (n *Node) checkDesiredOrder(o cluster.Order) {
	if n.w.wanted == nil || o.Action != cluster.StartProcess || o.Cause.Kind == cluster.ByRequest {
		return
	}
	name := o.Namespec.String()
	if !n.w.wanted[name] {
		n.w.violate("%s starts %s for a %s, although no user wants it to run", n.label, name, o.Cause)
	}
}

// checkRolloutStart checks that a roll-out never commands the start of a process that is already running on any
// node.
func (n *Node) checkRolloutStart(o cluster.Order, from *Node) {
	if o.Cause.Kind != cluster.ByRollout || n.w.crossesStart(o.Namespec, from, cluster.OriginRollout) {
		return
	}
	if up := n.w.nodesRunning(o.Namespec.String()); len(up) > 0 {
		n.w.violate("%s is told to start a second copy of %s, which runs on %v", n.label, o.Namespec, up)
	}
}

// crossesStart reports whether a node other than starter has started the process so recently that starter may not have
// known, and a user has requested one of the two starts. Each node handles the requests of its own clients, so the
// cluster cannot prevent such a conflict. CheckSettled checks that the cluster resolves the conflict.
func (w *World) crossesStart(name process.Namespec, starter *Node, origin cluster.Origin) bool {
	for _, n := range w.liveNodes() {
		ch := n.findConfigured(name)
		isRecent := ch != nil && ch.info.State == process.Starting && w.now-ch.launched <= 2*w.cfg.MaxDelay
		if isRecent && ch.starter != starter && (origin == cluster.OriginUser || ch.info.Origin == cluster.OriginUser) {
			return true
		}
	}
	return false
}

// checkWanted compares the model of the desired state with the running children, and with the processes that
// each node lists as missing.
func (w *World) checkWanted(isRolledOut bool) error {
	for _, program := range desiredPrograms {
		ns := process.Namespec{Group: program.Group, Process: program.Name}
		isMissing := w.wanted[ns.String()] && len(w.nodesRunning(ns.String())) == 0
		if isMissing && isRolledOut {
			return fmt.Errorf("%s does not run after StartMissing", ns)
		}
		for _, n := range w.nodes {
			isListed := slices.ContainsFunc(n.core.View().Missing(), func(m cluster.Missing) bool {
				return m.Process == ns && !m.Repairing
			})
			if isListed != isMissing {
				return fmt.Errorf("%s lists %s as missing: got %t, want %t", n.label, ns, isListed, isMissing)
			}
		}
	}
	return nil
}

// checkDesiredState checks that the connected nodes of an idle cluster agree on the desired state, and that no
// node claims to be repairing a process that is down.
func (w *World) checkDesiredState() error {
	for _, a := range w.liveNodes() {
		if !a.isMember() {
			continue
		}
		v := a.core.View()
		if err := checkBooks(v); err != nil {
			return fmt.Errorf("%s: %w", a.label, err)
		}
		for _, m := range v.Missing() {
			if m.Repairing && v.Process(m.Process).State.IsStopped() && m.Kind != cluster.MissingBlocked {
				return fmt.Errorf("%s is at rest and claims to repair %s: %s", a.label, m.Process, m.Reason)
			}
		}
		for _, b := range w.liveNodes() {
			if !w.linked(a, b) || b.index <= a.index {
				continue
			}
			if ours, theirs := a.core.Report().Records, b.core.Report().Records; !slices.Equal(ours, theirs) {
				return fmt.Errorf("the records differ: %s has %v, %s has %v", a.label, ours, b.label, theirs)
			}
		}
	}
	return nil
}

func originOf(o cluster.Order) cluster.Origin {
	switch o.Cause.Kind {
	case cluster.ByRequest:
		return cluster.OriginUser
	case cluster.ByRollout:
		return cluster.OriginRollout
	}
	return cluster.OriginCluster
}
