package clustertest

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/testutil/storytest"
	"github.com/supvisors/supvisors/rules"
)

// Misconfigured is a scenario for a cluster with an unusual configuration or network: nodes that find each
// other only by discovery, a node whose stream others cannot open, nodes that disagree on supvisors_list or
// core_identifiers, or a duplicate host name or nickname.
//
// Nodes start late, one node leaves and returns, and the Master is lost. No other faults occur, so the checks
// are stricter: no program is started while it already runs, and the remaining nodes recover within seconds.
type Misconfigured struct {
	Story *storytest.Choices
	Rules *rules.Set
	Quiet bool
}

// misconfiguredPrograms are the programs of the Misconfigured scenario. shop:db fails over when its node is
// lost.
var misconfiguredPrograms = []Program{
	{Group: "shop", Name: "db", StartSecs: 1},
	{Group: "tools", Name: "probe", StartSecs: 2},
}

// misconfiguredRun is the state of one run of the Misconfigured scenario.
type misconfiguredRun struct {
	w       *World
	choices *storytest.Choices
	// outsider is a node that some peers cannot stream from or do not have in their list. It is nil if there is
	// none.
	outsider *Node
	// hasDuplicateNick is true if the first and the last node have the same nickname.
	hasDuplicateNick bool
	// hasTwins is true if two hosts have the same host name.
	hasTwins bool
}

// Run runs the scenario, and returns the final world and the first failed check.
func (s Misconfigured) Run() (*World, error) {
	choices := s.Story.Begin(rand.New(rand.NewPCG(s.Story.Seed, 3)))
	cfg := Config{
		Seed:      s.Story.Seed,
		Programs:  misconfiguredPrograms,
		Overrides: map[string]*cluster.Config{},
		Core: cluster.Config{
			Rules:        s.Rules,
			Strict:       true,
			SyncTimeout:  15 * time.Second,
			Conciliation: rules.Senicide,
			AutoFence:    choices.OneIn("auto_fence", 3),
			Failure:      rules.FailureStrategy(choices.IntN("failure strategy", 3)),
		},
	}
	for i := range 3 + choices.IntN("extra nodes", 3) {
		cfg.Nodes = append(cfg.Nodes, fmt.Sprintf("n%d", i+1))
	}
	core := &cfg.Core
	kind := choices.IntN("kind", 7)
	core.Discovery = kind == 0 || kind == 6
	core.Sync[rules.SyncTimeout] = kind > 1 && kind < 6
	core.Sync[rules.SyncList] = core.Discovery
	core.Sync[rules.SyncStrict] = kind == 1 || kind == 5
	if kind == 5 {
		cfg.Nodes = append(cfg.Nodes, storytest.Value(choices, "twin", cfg.Nodes...)+"'")
	}
	// One node has different core_identifiers, so it prefers another Master.
	if kind == 4 {
		own := *core
		core.Core = []string{storytest.Value(choices, "core", cfg.Nodes...)}
		own.Core = []string{storytest.Value(choices, "other core", cfg.Nodes...)}
		cfg.Overrides[storytest.Value(choices, "node with other core", cfg.Nodes...)] = &own
	}
	o := misconfiguredRun{w: New(cfg), choices: choices, hasDuplicateNick: kind == 6, hasTwins: kind == 5}
	if o.hasDuplicateNick {
		o.w.nodes[len(o.w.nodes)-1].id.Nick = o.w.nodes[0].id.Nick
	}
	if s.Quiet {
		o.w.Quiet()
	}
	o.w.forbidsDuplicates = true
	if kind == 2 || kind == 3 {
		o.outsider = o.w.nodes[len(o.w.nodes)-1]
		o.separate(kind == 2)
	}
	return o.w, o.play(core.Failure == rules.FailureContinue)
}

// separate cuts a random subset of the nodes off from the outsider. If blockStream is true, they cannot open
// its stream; otherwise their supvisors_list omits it.
func (o *misconfiguredRun) separate(blockStream bool) {
	var nicks []string
	for _, n := range o.w.nodes {
		if n != o.outsider {
			nicks = append(nicks, n.id.Nick)
		}
	}
	for i, n := range o.w.nodes {
		switch {
		case n == o.outsider || i > 0 && o.choices.OneIn("reaches outsider", 2):
		case blockStream:
			n.BlockStream(o.outsider, true)
		default:
			n.SetNodeList(nicks)
		}
	}
}

// breakOneStream permanently breaks the stream of a random node, while gossip still reports that node as alive.
// It then waits for a random time, so the other nodes may or may not have noticed the failure.
func (o *misconfiguredRun) breakOneStream() {
	o.outsider = storytest.Element(o.choices, "outsider", o.w.nodes...)
	for _, n := range o.w.nodes {
		if n != o.outsider {
			n.BreakStream(o.outsider)
		}
	}
	o.w.severed = o.outsider
	o.w.logf(o.outsider, "is no longer heard by any node")
	o.w.Run(time.Duration(o.choices.IntN("seconds after break", 30)) * time.Second)
}

func (o *misconfiguredRun) play(lose bool) error {
	w, choices := o.w, o.choices
	for i, n := range w.nodes {
		late := time.Duration(0)
		// Hosts with the same name can find each other only through other nodes, so those other nodes must not
		// start late.
		if i > 0 && choices.OneIn("boots late", 3) && (!o.hasTwins || n.twin != nil) {
			late = time.Duration(choices.IntN("boot seconds", 40)) * time.Second
		}
		w.after(late+time.Duration(choices.IntN("boot milliseconds", 2000))*time.Millisecond, n.Start)
	}
	w.Run(80 * time.Second)
	if err := o.check("at rest"); err != nil {
		return err
	}
	leaver := w.nodes[choices.IntN("leaver", len(w.nodes))]
	if o.hasDuplicateNick {
		leaver = w.nodes[1]
	}
	for _, s := range []cluster.Availability{cluster.Draining, cluster.Withdrawn, cluster.Serving} {
		leaver.SetAvailability(s)
		w.Run(30 * time.Second)
		if err := o.check(fmt.Sprintf("while %s is %s", leaver.label, s)); err != nil {
			return err
		}
	}
	if !lose {
		return nil
	}
	if o.outsider == nil && !o.hasTwins && !o.hasDuplicateNick && choices.OneIn("stream breaks", 2) {
		o.breakOneStream()
	}
	master := w.nodes[slices.IndexFunc(w.nodes, func(n *Node) bool { return !o.isExcluded(n) })]
	// The view has no Master while the cluster is replacing an unresponsive Master.
	if m := master.core.View().Master(); m != nil {
		master = w.find(m.Identifier)
	}
	master.Kill()
	w.Run(30 * time.Second)
	if !w.forbidsDuplicates {
		return nil
	}
	if err := o.check("after the loss of " + master.label); err != nil {
		return err
	}
	master.Start()
	w.Run(40 * time.Second)
	return o.check("after the return of " + master.label)
}

// check checks that the correctly connected nodes agree on one Master and are in OPERATION, and that shop:db
// runs exactly once.
func (o *misconfiguredRun) check(when string) error {
	if o.w.Violation != "" {
		return fmt.Errorf("%s", o.w.Violation)
	}
	master := ""
	for _, n := range o.w.nodes {
		if !n.isMember() || n == o.outsider {
			continue
		}
		m := n.core.View().Self.Modes
		if o.isExcluded(n) {
			if m.State != cluster.Off {
				return fmt.Errorf("%s: %s takes part in %s although its name is taken", when, n.label, m.State)
			}
			continue
		}
		if m.State == cluster.Synchronization && o.isFenced(n) {
			continue
		}
		if m.State != cluster.Operation || master != "" && m.Master != master {
			return fmt.Errorf("%s: %s is in %s with Master %q", when, n.label, m.State, m.Master)
		}
		master = m.Master
	}
	if master == "" {
		return fmt.Errorf("%s: no node is left", when)
	}
	if up := o.w.nodesRunning("shop:db"); len(up) != 1 {
		return fmt.Errorf("%s: shop:db runs on %v", when, up)
	}
	return nil
}

// isExcluded reports whether a node must stay out of the cluster: it is the outsider, gossip knows another host
// by its name, or a node with the same nickname started earlier.
func (o *misconfiguredRun) isExcluded(n *Node) bool {
	return n == o.outsider || n.isDuplicate || o.hasDuplicateNick && slices.ContainsFunc(o.w.nodes, func(m *Node) bool {
		return m != n && m.isMember() && m.id.Nick == n.id.Nick && m.epoch < n.epoch
	})
}

// isFenced reports whether another node has isolated n because of auto_fence.
func (o *misconfiguredRun) isFenced(n *Node) bool {
	return slices.ContainsFunc(o.w.nodes, func(m *Node) bool {
		return m.isMember() && m.modes.Instances[n.id.Identifier] == cluster.InstanceIsolated
	})
}

// nodesRunning returns the labels of the cluster members on which the named process is running.
func (w *World) nodesRunning(name string) (on []string) {
	for _, n := range w.nodes {
		if !n.isMember() {
			continue
		}
		if ch := n.find(process.ParseNamespec(name)); ch != nil && ch.info.State.IsRunning() {
			on = append(on, n.label)
		}
	}
	return on
}

// checkNoDuplicate checks that no program is started while it runs on another node, in scenarios that forbid
// this.
func (w *World) checkNoDuplicate(o cluster.Order) {
	if !w.forbidsDuplicates || o.Action != cluster.StartProcess {
		return
	}
	countsOnIt := func(n *Node) bool {
		return n != w.severed && n.isMember() && n.modes.Instances[o.From] == cluster.InstanceRunning
	}
	if w.severed != nil && o.From == w.severed.id.Identifier && slices.ContainsFunc(w.nodes, countsOnIt) {
		// A peer has not yet noticed that the sender's stream is broken, so it cannot learn of this start. A
		// duplicate is unavoidable from here on.
		w.forbidsDuplicates = false
	}
	if up, on := w.nodesRunning(o.Namespec.String()), w.find(o.To).label; len(up) > 0 && !slices.Contains(up, on) {
		w.violate("%s is started on %s while it runs on %v", o.Namespec, on, up)
	}
}
