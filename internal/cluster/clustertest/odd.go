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

// Odd is a story of a cluster that is configured or wired in an unintended way: nodes that know of each other by discovery alone, one that others cannot
// hear, lists and core_identifiers that differ, a name or a nick used twice. Nodes come late, one takes leave and comes back, the Master is lost. Nothing
// else happens, so more can be demanded: no program is ever started while it runs, and the others go on within seconds.
type Odd struct {
	Seed  uint64
	Rules *rules.Set
	Quiet bool
}

// oddPrograms are those of the Odd stories; shop:db is moved when its node is lost.
var oddPrograms = []Program{{Group: "shop", Name: "db", StartSecs: 1}, {Group: "tools", Name: "probe", StartSecs: 2}}

// odd is what is drawn for a story.
type odd struct {
	w     *World
	rnd   *rand.Rand
	apart *Node // not heard by all, or not known to all; nil for none
	nicks bool  // the first and the last node have the same nick
	twins bool  // two hosts have the same name
}

// Run plays the story and returns the world, and what is wrong with it.
func (s Odd) Run() (*World, error) {
	rnd := rand.New(rand.NewPCG(s.Seed, 3))
	cfg := Config{
		Seed:     s.Seed,
		Programs: oddPrograms,
		Own:      map[string]*cluster.Config{},
		Core: cluster.Config{
			Rules:        s.Rules,
			Strict:       true,
			SyncTimeout:  15 * time.Second,
			Conciliation: rules.Senicide,
			AutoFence:    rnd.IntN(3) == 0,
			Failure:      rules.FailureStrategy(rnd.IntN(3)),
		},
	}
	for i := range 3 + rnd.IntN(3) {
		cfg.Nodes = append(cfg.Nodes, fmt.Sprintf("n%d", i+1))
	}
	core := &cfg.Core
	kind := rnd.IntN(7)
	core.Discovery = kind == 0 || kind == 6
	core.Sync[rules.SyncTimeout] = kind > 1 && kind < 6
	core.Sync[rules.SyncList], core.Sync[rules.SyncStrict] = core.Discovery, kind == 1 || kind == 5
	if kind == 5 {
		cfg.Nodes = append(cfg.Nodes, pick(rnd, cfg.Nodes...)+"'")
	}
	if kind == 4 { // one node prefers another Master
		own := *core
		core.Core, own.Core = []string{pick(rnd, cfg.Nodes...)}, []string{pick(rnd, cfg.Nodes...)}
		cfg.Own[pick(rnd, cfg.Nodes...)] = &own
	}
	o := odd{w: New(cfg), rnd: rnd, nicks: kind == 6, twins: kind == 5}
	if o.nicks {
		o.w.nodes[len(o.w.nodes)-1].id.Nick = o.w.nodes[0].id.Nick
	}
	if s.Quiet {
		o.w.Quiet()
	}
	o.w.once = true
	if kind == 2 || kind == 3 {
		o.apart = o.w.nodes[len(o.w.nodes)-1]
		o.separate(kind == 2)
	}
	return o.w, o.play(core.Failure == rules.FailureContinue)
}

// separate has some of the others hear or know the last node, and the rest not.
func (o *odd) separate(deaf bool) {
	var nicks []string
	for _, n := range o.w.nodes {
		if n != o.apart {
			nicks = append(nicks, n.id.Nick)
		}
	}
	for i, n := range o.w.nodes {
		switch {
		case n == o.apart || i > 0 && o.rnd.IntN(2) == 0:
		case deaf:
			n.Deafen(o.apart, true)
		default:
			n.List(nicks)
		}
	}
}

// sever breaks the stream of one node for good, though gossip sees it, and lets some time pass: it may or may not have been noticed.
func (o *odd) sever() {
	o.apart = pick(o.rnd, o.w.nodes...)
	for _, n := range o.w.nodes {
		if n != o.apart {
			n.Sever(o.apart)
		}
	}
	o.w.severed = o.apart
	o.w.tell(o.apart, "is no longer heard by any node")
	o.w.Run(time.Duration(o.rnd.IntN(30)) * time.Second)
}

func (o *odd) play(lose bool) error {
	w, rnd := o.w, o.rnd
	for i, n := range w.nodes {
		late := time.Duration(0)
		if i > 0 && rnd.IntN(3) == 0 && (!o.twins || n.twin != nil) { // two of one name find each other by others alone
			late = time.Duration(rnd.IntN(40)) * time.Second
		}
		w.after(late+time.Duration(rnd.IntN(2000))*time.Millisecond, n.Start)
	}
	w.Run(80 * time.Second)
	if err := o.check("at rest"); err != nil {
		return err
	}
	leaver := w.nodes[rnd.IntN(len(w.nodes))]
	if o.nicks {
		leaver = w.nodes[1]
	}
	for _, s := range []cluster.Standing{cluster.Draining, cluster.Withdrawn, cluster.Serving} {
		leaver.Take(s)
		w.Run(30 * time.Second)
		if err := o.check(fmt.Sprintf("while %s is %s", leaver.label, s)); err != nil {
			return err
		}
	}
	if !lose {
		return nil
	}
	if o.apart == nil && !o.twins && !o.nicks && rnd.IntN(2) == 0 {
		o.sever()
	}
	master := w.nodes[slices.IndexFunc(w.nodes, func(n *Node) bool { return !o.out(n) })]
	if m := master.core.View().Master(); m != nil { // there is none while another one takes the place of one that fell silent
		master = w.find(m.Identifier)
	}
	master.Kill()
	w.Run(30 * time.Second)
	if !w.once {
		return nil
	}
	if err := o.check("after the loss of " + master.label); err != nil {
		return err
	}
	master.Start()
	w.Run(40 * time.Second)
	return o.check("after the return of " + master.label)
}

// check: the nodes that all others hear and know have one Master and are in OPERATION, and what must run runs once.
func (o *odd) check(when string) error {
	if o.w.Violation != "" {
		return fmt.Errorf("%s", o.w.Violation)
	}
	master := ""
	for _, n := range o.w.nodes {
		if !n.member() || n == o.apart {
			continue
		}
		m := n.core.View().Self.Modes
		if o.out(n) {
			if m.State != cluster.Off {
				return fmt.Errorf("%s: %s takes part in %s although its name is taken", when, n.label, m.State)
			}
			continue
		}
		if m.State == cluster.Synchronization && o.fenced(n) {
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
	if up := o.w.running("shop:db"); len(up) != 1 {
		return fmt.Errorf("%s: shop:db runs on %v", when, up)
	}
	return nil
}

// out tells whether a node must take no part: gossip has another one with its name, or one with its nick began before it.
func (o *odd) out(n *Node) bool {
	return n == o.apart || n.second || o.nicks && slices.ContainsFunc(o.w.nodes, func(m *Node) bool {
		return m != n && m.member() && m.id.Nick == n.id.Nick && m.epoch < n.epoch
	})
}

// fenced tells whether another node has isolated one, as auto_fence wants.
func (o *odd) fenced(n *Node) bool {
	return slices.ContainsFunc(o.w.nodes, func(m *Node) bool {
		return m.member() && m.modes.Instances[n.id.Identifier] == cluster.InstanceIsolated
	})
}

// running returns the members where a process is up.
func (w *World) running(name string) (on []string) {
	for _, n := range w.nodes {
		if !n.member() {
			continue
		}
		if ch := n.find(process.ParseNamespec(name)); ch != nil && ch.info.State.IsRunning() {
			on = append(on, n.label)
		}
	}
	return on
}

// checkOnce: in a cluster that suffers nothing, no program is started that runs already.
func (w *World) checkOnce(o cluster.Order) {
	if !w.once || o.Action != cluster.StartProcess {
		return
	}
	countsOnIt := func(n *Node) bool {
		return n != w.severed && n.member() && n.modes.Instances[o.From] == cluster.InstanceRunning
	}
	if w.severed != nil && o.From == w.severed.id.Identifier && slices.ContainsFunc(w.nodes, countsOnIt) {
		w.once = false // a node has not yet noticed that it hears nothing of this start, and cannot learn of it
	}
	if up, on := w.running(o.Namespec.String()), w.find(o.To).label; len(up) > 0 && !slices.Contains(up, on) {
		w.violate("%s is started on %s while it runs on %v", o.Namespec, on, up)
	}
}
