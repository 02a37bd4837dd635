package clustertest

import (
	"fmt"
	"math/rand/v2"
	"runtime/debug"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/testutil/storytest"
	"github.com/supvisors/supvisors/rules"
)

// Replicas is a scenario with replicated programs on one to five nodes. First, requests and faults overlap at random.
// Then the faults are repaired, and single episodes, whose outcome is known exactly, happen to the cluster at rest.
type Replicas struct {
	Story *storytest.Choices
	// Rules are the rules of the default Programs. Some of those run beside the replicas in a quarter of the stories.
	Rules *rules.Set
	Quiet bool
	// HasDomains gives the programs domains and few replicas, so that restarts and drains use spares.
	HasDomains bool
}

// replicaStory is a Replicas scenario in progress.
type replicaStory struct {
	w        *World
	choices  *storytest.Choices
	programs []*programModel
	// maySplit is true while nodes that are up may lose contact, so that a replica may run twice.
	maySplit bool
	// isUndisturbed is true once requests and faults do not overlap any more.
	isUndisturbed bool
	hasDomains    bool
}

// Run runs the scenario, and returns the final world and the first failed check.
func (r Replicas) Run() (w *World, err error) {
	defer func() {
		if v := recover(); v != nil {
			err = fmt.Errorf("panic: %v\n%s", v, debug.Stack())
		}
	}()
	choices := r.Story.Begin(rand.New(rand.NewPCG(r.Story.Seed, 11)))
	cfg := replicaConfig(r.Story.Seed, storytest.Value(choices, "nodes", 1, 2, 3, 3, 3, 4, 5), r.Rules)
	cfg.OrderTime = storytest.Value(choices, "order time", time.Millisecond, time.Millisecond, 30*time.Millisecond)
	cfg.Core.BatchThreshold = storytest.Value(choices, "batch threshold", 0, 0, 1)
	if choices.OneIn("has rules", 4) {
		cfg.Programs = Programs[:3]
		cfg.Core.Conciliation = rules.Senicide
	}
	s := newReplicaStory(cfg, choices)
	w = s.w
	w.quiet = r.Quiet
	s.hasDomains = r.HasDomains
	w.upgrades = storytest.Value(choices, "upgrades", 0, 0, 0, 211)
	for _, name := range []string{"shop:api", "mail:send", "mail:sort"}[:1+choices.IntN("extra programs", 3)] {
		s.drawProgram(name)
	}
	s.playFaults()
	err = s.settle()
	for i := 0; i < 3 && err == nil; i++ {
		err = s.playEpisode()
	}
	if err == nil && len(w.nodes) > 2 && choices.OneIn("link is cut", 2) {
		err = s.play(episode{name: "cut link", play: (*replicaStory).playCutLink})
	}
	return w, err
}

func replicaConfig(seed uint64, nodes int, set *rules.Set) Config {
	cfg := Config{
		Seed:      seed,
		Nodes:     []string{"n1", "n2", "n3", "n4", "n5"}[:nodes],
		OrderTime: time.Millisecond,
		Core:      cluster.Config{Rules: set, SyncTimeout: 15 * time.Second, Conciliation: rules.ConciliationUser},
	}
	cfg.Core.LockLimit = 10 * time.Minute
	cfg.Core.Sync[rules.SyncStrict] = true
	cfg.Core.Sync[rules.SyncTimeout] = true
	return cfg
}

func newReplicaStory(cfg Config, choices *storytest.Choices) *replicaStory {
	s := &replicaStory{w: New(cfg), choices: choices}
	s.w.quietTime = longQuietTime
	s.w.onSpawn = s.checkSpawn
	return s
}

// addProgram writes a program into the files of the given nodes, which must be down.
func (s *replicaStory) addProgram(name string, o process.ReplicaOptions, behavior Program, on []*Node) *programModel {
	p := &programModel{name: process.ParseNamespec(name), options: o}
	s.programs = append(s.programs, p)
	for _, n := range on {
		offer := process.ReplicatedProgram{Group: p.name.Group, Program: p.name.Process, ReplicaOptions: o}
		n.sections = append(n.sections, &section{ReplicatedProgram: offer, behavior: behavior})
	}
	return p
}

// drawProgram adds a random program. Some nodes may lack it, have another count, or fail to start it.
func (s *replicaStory) drawProgram(name string) {
	choices := s.choices
	o := process.ReplicaOptions{HasAutoPort: choices.OneIn("auto port", 3), BeginsStopped: choices.OneIn("begins stopped", 8)}
	behavior := Program{
		StartSecs:    choices.IntN("startsecs", 3),
		StopDuration: storytest.Value(choices, "stop time", 0, time.Second/4, 3*time.Second),
	}
	switch choices.IntN("kind of program", 7) {
	case 0:
		o.IsOnAllNodes = true
	case 1:
		o = process.ReplicaOptions{Count: 1, IsJob: true, IsExclusive: true}
		behavior.ExitsAfter = 2 * time.Second
	default:
		o.Count = choices.IntN("count", maxCount+1)
		o.MaxPerNode = storytest.Value(choices, "max_per_node", 0, 0, 0, 1, 2)
		o.MaxUnavailable = storytest.Value(choices, "max_unavailable", 0, 0, 2, 3)
		if s.hasDomains {
			o.HasDomain = true
			o.Count = storytest.Value(choices, "small count", 1, 1, 1, 2)
		}
	}
	certain := s.pickNode()
	on := slices.DeleteFunc(slices.Clone(s.w.nodes), func(n *Node) bool {
		return n != certain && choices.OneIn("file lacks program", 8)
	})
	p := s.addProgram(name, o, behavior, on)
	if p.isCounted() && choices.OneIn("count differs", 5) {
		certain.findSection(p.name).Count = choices.IntN("differing count", maxCount+1)
	}
	p.mayFail = !o.IsJob && choices.OneIn("may fail", 6)
	for _, n := range on {
		n.findSection(p.name).behavior.FailStart = p.mayFail && choices.OneIn("fails", 2)
	}
}

func (s *replicaStory) pickNode() *Node { return storytest.Element(s.choices, "node", s.w.nodes...) }

// playFaults boots the cluster, lets random requests and faults happen, and repairs the faults.
func (s *replicaStory) playFaults() {
	w := s.w
	s.maySplit = s.choices.OneIn("may split", 2)
	w.faulty = s.maySplit && s.choices.OneIn("loses messages", 2)
	s.bootAll()
	for range 5 + s.choices.IntN("extra steps", 20) {
		longest := storytest.Value(s.choices, "longest pause", 50*time.Millisecond, 2*time.Second, 10*time.Second)
		w.Run(s.chooseTime("pause", time.Millisecond, longest))
		switch kind := s.choices.IntN("kind of step", 10); {
		case kind < 4:
			s.sendRandomRequest(s.pickNode())
		case kind < 6 && s.maySplit:
			s.disturbNetwork(s.pickNode())
		case kind < 7:
			s.disturbProgram(s.pickNode(), storytest.Element(s.choices, "disturbed program", s.programs...))
		default:
			s.disturbNode(s.pickNode())
		}
	}
	for _, n := range w.nodes {
		n.disk.isFull = false
	}
	w.repair()
	s.maySplit = false
}

func (s *replicaStory) bootAll() {
	for _, n := range s.w.nodes {
		s.w.after(s.chooseTime("boot time", 0, 2*time.Second), n.Start)
	}
}

func (s *replicaStory) cutPower() {
	for _, n := range s.w.nodes {
		n.Kill()
	}
}

func (s *replicaStory) disturbNetwork(n *Node) {
	switch s.choices.IntN("network fault", 6) {
	case 0, 1:
		s.w.Partition(storytest.Keep(s.choices, "sides", split(s.choices.Rand, s.w.cfg.Nodes))...)
	case 2:
		s.w.Cut(n, s.pickNode())
	case 3:
		if n.core != nil {
			n.Freeze()
			s.w.after(s.chooseTime("freeze time", 0, 20*time.Second), n.Thaw)
		}
	default:
		s.w.Heal()
	}
}

func (s *replicaStory) disturbNode(n *Node) {
	switch s.choices.IntN("node fault", 10) {
	case 0:
		n.Kill()
	case 1, 2:
		n.Kill()
		s.w.after(s.chooseTime("downtime", minLoss, 8*time.Second), n.Start)
	case 3:
		n.Shutdown(true)
	case 4:
		s.cutPower()
		s.bootAll()
	case 5:
		n.disk.delay = storytest.Value(s.choices, "disk delay", 0, time.Second, 7*time.Second)
		n.disk.isFull = n.disk.delay == 0
		s.w.logf(n, "has a disk with the delay %s, full: %v", n.disk.delay, n.disk.isFull)
	case 6, 7:
		if !n.isShuttingDown {
			n.SetAvailability(storytest.Value(s.choices, "availability",
				cluster.Draining, cluster.Draining, cluster.Reserved, cluster.Serving))
		}
	case 8:
		n.SendRequest(cluster.Restart{})
	default:
		n.Start()
	}
}

// disturbProgram changes max_per_node, or lets a node run a job or restart a replica by itself.
func (s *replicaStory) disturbProgram(n *Node, p *programModel) {
	if p.isCounted() && s.choices.OneIn("max_per_node changes", 4) {
		n.editSection(p.name, func(o *process.ReplicaOptions) { o.MaxPerNode = s.choices.IntN("new max_per_node", 3) })
		return
	}
	for _, ch := range n.copiesOf(p.name) {
		switch {
		case n.frozen || n.isShuttingDown || !ch.isServing():
		case ch.info.Job:
			if ch.info.State.IsStopped() {
				n.launch(ch)
			}
		case s.choices.OneIn("replica restarts", 2):
			n.restart(ch)
		default:
			n.replaceInPlace(ch)
		}
	}
}

// chooseTime returns a random duration that is part of the story.
func (s *replicaStory) chooseTime(name string, from, to time.Duration) time.Duration {
	return storytest.Keep(s.choices, name, s.w.between(from, to))
}
