package rollout

import (
	"maps"
	"slices"
)

// Config describes the node of a Core.
type Config struct {
	Self string
	// Peers are the other nodes of supvisors_list. With Discovery, there may be more.
	Peers     []string
	Discovery bool
	// Takes reports whether the node takes versions of a subject.
	Takes func(Subject) bool
	// IsAlone reports whether the node is outside any cluster. Nil means that it never is.
	IsAlone func() bool
	// NewID returns a new random string.
	NewID func() string
	// Upgraded is true after an upgrade in place. The node then repeats an interrupted Prepare or Try.
	Upgraded bool
}

// Saved is what a node keeps on its disk.
type Saved struct {
	Rollouts []Rollout           `json:"rollouts"`
	Holdings map[Subject]Holding `json:"holdings"`
	Identity Identity            `json:"identity,omitzero"`
}

// News is all that a node tells another one. It replaces all earlier news, so it may be lost, repeated or late.
type News struct {
	From     string             `json:"from"`
	Asks     bool               `json:"asks,omitempty"`     // for the news of the receiver
	Informed bool               `json:"informed,omitempty"` // the sender has caught up with the cluster
	Rollouts []Rollout          `json:"rollouts,omitempty"`
	Reports  map[Subject]Report `json:"reports,omitempty"`

	// Run is a random name for one run of the sender, and Seq counts its news in that run.
	Run      string   `json:"run,omitempty"`
	Seq      int      `json:"seq,omitempty"`
	Identity Identity `json:"identity,omitzero"`
	// OwnRollouts replaces Rollouts if the receiver may belong to another cluster. Earlier releases would merge
	// Rollouts without looking at the identity, and they ignore this field.
	OwnRollouts []Rollout `json:"own_rollouts,omitempty"`
	// KnowsStages is false for earlier releases, which do not answer in the stage Confirming.
	KnowsStages bool `json:"knows_stages,omitempty"`
	// Behind says why the sender does not have the complete version of a subject.
	Behind map[Subject]string `json:"behind,omitempty"`
}

// Effects is what the driver has to do, in this order.
type Effects struct {
	Save   bool     // write Saved to the disk
	Tell   []string // send News to these nodes, and retry while they are up
	Start  []Task
	Cancel []Subject // end their tasks early; Finished follows as usual
}

// Core is the part that one node has in all roll-outs. The driver calls a method for each event, and then Effects.
type Core struct {
	cfg      Config
	rollouts map[Subject]*Rollout
	holdings map[Subject]Holding
	tasks    map[Subject]Task // that run
	resumed  map[Subject]bool // subjects whose Try an upgrade in place has interrupted
	identity Identity
	paused   bool
	run      string // see News.Run
	sent     int

	master   string
	up       map[string]bool
	heard    map[string]bool // since they came up, and since this node became the Master
	unable   map[string]bool // their release knows no roll-outs
	reports  map[string]map[Subject]Report
	informed bool
	ready    bool

	// news has the latest news of each node.
	news map[string]News
	// foreign has the nodes whose latest news was not merged, because they have another identity.
	foreign map[string]bool

	out Effects
}

// New returns the core of a node that starts.
func New(cfg Config, saved Saved) *Core {
	c := &Core{
		cfg:      cfg,
		rollouts: map[Subject]*Rollout{},
		holdings: map[Subject]Holding{},
		tasks:    map[Subject]Task{},
		heard:    map[string]bool{},
		unable:   map[string]bool{},
		reports:  map[string]map[Subject]Report{},
		resumed:  map[Subject]bool{},
		identity: saved.Identity,
		run:      cfg.NewID(),
		news:     map[string]News{},
		foreign:  map[string]bool{},
	}
	for _, r := range saved.Rollouts {
		c.merge(r)
	}
	for subject, h := range saved.Holdings {
		h.Behind = ""
		if cfg.Upgraded && h.Report.Error == interrupted && h.Report.Phase != Migrating {
			h.Report = Report{}
			c.resumed[subject] = true
		}
		c.holdings[subject] = h
	}
	c.out = Effects{}
	return c
}

// Saved returns the state for the disk. It shares nothing that will change.
func (c *Core) Saved() Saved {
	s := Saved{Holdings: maps.Clone(c.holdings), Identity: c.identity}
	for _, subject := range c.subjects() {
		s.Rollouts = append(s.Rollouts, *c.rollouts[subject])
	}
	return s
}

// Ready reports whether the node has caught up since its start, so that it may start programs.
func (c *Core) Ready() bool { return c.ready }

// Pause sets whether the node holds back new tasks. Those that run continue.
func (c *Core) Pause(paused bool) { c.paused = paused }

// Running returns the tasks that have started and not finished, ordered by subject.
func (c *Core) Running() []Task {
	var tasks []Task
	for _, subject := range slices.Sorted(maps.Keys(c.tasks)) {
		tasks = append(tasks, c.tasks[subject])
	}
	return tasks
}

// NodesBehind returns, by subject and nick, why other nodes that are up do not have the complete version.
func (c *Core) NodesBehind() map[Subject]map[string]string {
	behind := map[Subject]map[string]string{}
	for node := range c.up {
		if c.foreign[node] {
			continue
		}
		for subject, reason := range c.news[node].Behind {
			if behind[subject] == nil {
				behind[subject] = map[string]string{}
			}
			behind[subject][node] = reason
		}
	}
	return behind
}

// See brings the Master, "" for none, and the other nodes that are up.
func (c *Core) See(master string, up []string) {
	elected := master == c.cfg.Self && c.master != master
	before := c.up
	c.up = map[string]bool{}
	for _, node := range up {
		c.up[node] = true
		if !before[node] || elected {
			delete(c.heard, node)
			c.tell(node)
		}
		if !before[node] {
			c.retry(func(h Holding) bool { return h.Lacks })
		}
	}
	if master != c.master {
		c.master = master
		c.tell(master)
	}
}

// NewsFor returns what a node has to hear now.
func (c *Core) NewsFor(node string) News {
	c.sent++
	n := News{
		From:        c.cfg.Self,
		Run:         c.run,
		Seq:         c.sent,
		Asks:        !c.heard[node],
		Informed:    c.informed,
		Rollouts:    c.Saved().Rollouts,
		Reports:     map[Subject]Report{},
		Identity:    c.identity,
		KnowsStages: true,
		Behind:      map[Subject]string{},
	}
	if c.hidesRolloutsFrom(node) {
		n.Rollouts, n.OwnRollouts = nil, n.Rollouts
	}
	for subject, h := range c.holdings {
		n.Reports[subject] = c.reportOf(c.cfg.Self, subject)
		if h.Behind != "" {
			n.Behind[subject] = h.Behind
		}
	}
	return n
}

// Hear brings the news of another node.
func (c *Core) Hear(n News) {
	hid := c.hidesRolloutsFrom(n.From)
	n.Rollouts = slices.Concat(n.Rollouts, n.OwnRollouts)
	n.OwnRollouts = nil
	if known := c.news[n.From]; n.Run != known.Run || n.Seq >= known.Seq { // otherwise it was overtaken
		c.news[n.From] = n
	}
	c.heard[n.From] = true
	delete(c.unable, n.From)
	c.absorb(c.news[n.From])
	if n.Asks || hid && !c.hidesRolloutsFrom(n.From) {
		c.tell(n.From)
	}
}

// absorb merges the roll-outs and reports of a node, unless the node belongs to another cluster.
func (c *Core) absorb(n News) {
	if !c.isRelated(n) {
		c.foreign[n.From] = true
		return
	}
	delete(c.foreign, n.From)
	c.shareIdentity(n.Identity)
	c.informed = c.informed || n.Informed
	for _, r := range n.Rollouts {
		c.merge(r)
	}
	if c.reports[n.From] == nil {
		c.reports[n.From] = map[Subject]Report{}
	}
	for subject, report := range n.Reports {
		r := c.rollouts[subject]
		if r != nil && report.Rollout == r.ID && report.supersedes(c.reports[n.From][subject]) {
			c.reports[n.From][subject] = report
		}
	}
}

// Unable says that a node runs a release without roll-outs.
func (c *Core) Unable(node string) { c.heard[node], c.unable[node] = true, true }

// StopWaiting ends the wait for other nodes after the start.
func (c *Core) StopWaiting() { c.informed = true }

// Effects decides what follows from the events so far.
func (c *Core) Effects() Effects {
	c.settleIdentity()
	c.informed = c.informed || !c.cfg.Discovery &&
		!slices.ContainsFunc(c.cfg.Peers, func(node string) bool { return !c.heard[node] })
	for moved := true; moved; {
		c.work()
		moved = c.lead()
	}
	out := c.out
	c.out = Effects{}
	return out
}

func (c *Core) subjects() []Subject { return slices.Sorted(maps.Keys(c.rollouts)) }

// merge keeps the later state of a subject. The Master passes it on to all nodes, any other node to the Master.
func (c *Core) merge(r Rollout) {
	if known := c.rollouts[r.Subject]; !r.valid() || known != nil && r.compare(known) <= 0 {
		return
	}
	c.rollouts[r.Subject], c.out.Save = &r, true
	c.spread()
}

// spread passes a change on: from the Master to all nodes, and from any other node to the Master.
func (c *Core) spread() {
	if c.master != c.cfg.Self {
		c.tell(c.master)
		return
	}
	c.tellAll()
}

func (c *Core) tellAll() {
	for _, node := range slices.Sorted(maps.Keys(c.up)) {
		c.tell(node)
	}
}

func (c *Core) tell(node string) {
	if node != "" && node != c.cfg.Self && !slices.Contains(c.out.Tell, node) {
		c.out.Tell = append(c.out.Tell, node)
	}
}
