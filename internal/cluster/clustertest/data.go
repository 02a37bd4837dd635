package clustertest

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/cluster/sticky"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/testutil/storytest"
)

const stickyApp = "notes"

// Data is a scenario in which a sticky app takes writes while it is moved and restored. A power cut, a split or the loss
// of the Master strikes after a random step of each change. These are the invariants:
//
//   - An acknowledged write is in the live data or set aside. Without a restore, the app always has it.
//   - No node starts the app on data that it knows to be outdated.
//   - The app runs on at most one node, unless a restore has met a fault.
//   - If the data node returns with a disk that is older than a copy, the app waits until the user accepts that data.
type Data struct {
	Story *storytest.Choices
	Quiet bool
}

// dataStory is a Data scenario in progress.
type dataStory struct {
	*replicaStory
	hosts []*dataHost
	// writes counts the acknowledged writes, and snapshot is the data that a restore uses.
	writes                 int
	snapshot               []int
	hasRestored, hasFaults bool
	// hasNewerCopy is true while the live data is older than a copy.
	hasNewerCopy bool
	// fault strikes when the nodes have passed pointsLeft further steps.
	fault      func()
	pointsLeft int
}

// Run runs the scenario, and returns the final world and the first failed check.
func (d Data) Run() (*World, error) {
	choices := d.Story.Begin(rand.New(rand.NewPCG(d.Story.Seed, 23)))
	cfg := replicaConfig(d.Story.Seed, storytest.Value(choices, "nodes", 2, 3, 3, 4), nil)
	s := &dataStory{replicaStory: newReplicaStory(cfg, choices)}
	w := s.w
	w.quiet = d.Quiet
	w.upgrades = storytest.Value(choices, "upgrades", 0, 0, 0, 211)
	w.onSpawn = s.checkStart
	s.addProgram(stickyApp+":web", process.ReplicaOptions{Count: 2}, Program{StartSecs: 1}, w.nodes)
	stopsSlowly := Program{StopDuration: 2 * time.Second}
	s.addProgram(stickyApp+":db", process.ReplicaOptions{IsOnAllNodes: true}, stopsSlowly, w.nodes)
	claim := sticky.Claim{}.Next(s.pickNode().label, "first")
	for _, n := range w.nodes {
		h := &dataHost{Node: n, story: s}
		if n.label == claim.Node {
			h.mark = sticky.Mark{Known: claim, Live: claim}
		}
		s.hosts = append(s.hosts, h)
		defer func() { h.tasks.kill() }()
	}
	s.takeWrites()
	err := s.recoverAndCheck()
	mayRestore := choices.OneIn("may restore", 2)
	for i := 0; i < 3 && err == nil; i++ {
		for range 1 + choices.IntN("extra changes", 3) {
			s.playChange(mayRestore && choices.OneIn("restores", 2))
		}
		err = s.recoverAndCheck()
	}
	if err == nil {
		err = s.playOlderDisk()
	}
	return w, err
}

// run advances the time, and resumes the nodes' tasks after each event.
func (s *dataStory) run(d time.Duration) {
	poll := func(h *dataHost) bool { return s.w.Violation == "" && h.tasks.poll() }
	end := s.w.now + d
	for slices.ContainsFunc(s.hosts, poll) || s.w.runNextEvent(end) {
	}
	s.w.now = end
}

// playChange begins a move or a restore, and lets a fault interrupt it. The fault may last into the next change.
func (s *dataStory) playChange(isRestore bool) {
	to := s.hosts[s.pickNode().index]
	s.fault = s.drawFault()
	s.pointsLeft = 1 + s.choices.IntN("point of the fault", 10)
	if isRestore {
		s.hasRestored = true
		to.lead(func(r *routine) { to.restore(r, s.snapshot) })
	} else {
		for _, h := range s.hosts {
			h.lead(func(r *routine) { h.move(r, to) })
		}
	}
	s.run(s.chooseTime("pause", time.Second, 30*time.Second))
}

func (s *dataStory) drawFault() func() {
	victim := s.hosts[s.pickNode().index]
	downtime := s.chooseTime("downtime", minLoss, 40*time.Second)
	cutPowerIf := func(isHit func(*dataHost) bool) func() {
		return func() {
			for _, h := range s.hosts {
				if h.core != nil && isHit(h) {
					h.cutPower()
					s.w.after(s.w.between(downtime/2, downtime), h.boot)
				}
			}
		}
	}
	return storytest.Element(s.choices, "fault",
		cutPowerIf(func(h *dataHost) bool { return h == victim }),
		cutPowerIf(func(h *dataHost) bool { return h.modes.Master == h.id.Identifier }),
		cutPowerIf(func(*dataHost) bool { return true }),
		func() { s.w.Partition(nil, []string{victim.label}) },
	)
}

// passPoint counts one step of a change. The fault strikes either before or after the peers hear of that step.
func (s *dataStory) passPoint() {
	s.pointsLeft--
	if s.pointsLeft == 0 {
		s.hasFaults = true
		s.w.after(s.w.delay(), s.fault)
	}
}

// takeWrites makes the app acknowledge a write twice a second, wherever it has a process.
func (s *dataStory) takeWrites() {
	for _, h := range s.hosts {
		if h.runsApp() {
			h.live = append(h.live, s.writes)
			s.writes++
		}
	}
	s.w.afterTick(time.Second/2, s.takeWrites)
}

// orderTransit is how long a start that a node has already accepted may take. The real daemon refuses such a spawn.
const orderTransit = 50 * time.Millisecond

func (s *dataStory) checkStart(n *Node, _ *child) {
	h := s.hosts[n.index]
	for _, other := range s.hosts {
		if other != h && other.runsApp() && !(s.hasRestored && s.hasFaults) {
			s.w.violate("the app runs twice, on %s and %s", other.label, h.label)
		}
	}
	switch {
	case !h.hasCurrentData() && s.w.now-h.outdatedAt > orderTransit:
		s.w.violate("%s starts the app on outdated data: %+v", h.label, h.mark)
	case s.hasNewerCopy:
		s.w.violate("%s starts the app on data that is older than a copy", h.label)
	case !s.hasRestored && len(h.live) != s.writes:
		s.w.violate("an acknowledged write is lost: %s starts with %d of %d", h.label, len(h.live), s.writes)
	}
}

// recoverAndCheck repairs all faults, and checks that the app then serves on one node, and that no write is gone.
func (s *dataStory) recoverAndCheck() error {
	s.pointsLeft = 0
	s.run(time.Second)
	s.w.Heal()
	for _, h := range s.hosts {
		h.boot()
	}
	s.run(time.Minute)
	if s.w.Violation != "" {
		return errors.New(s.w.Violation)
	}
	isKept := make([]bool, s.writes)
	p := s.hosts[0].placement()
	for _, h := range s.hosts {
		for _, write := range slices.Concat(h.live, h.aside) {
			isKept[write] = true
		}
		serving, want := h.countServing(s.programs[0].name)+h.countServing(s.programs[1].name), 0
		if h.label == p.Node {
			want = 3
			s.snapshot = slices.Clone(h.live)
		}
		if h.placement() != p || p.State != sticky.Ready || serving != want {
			return fmt.Errorf("the app has not recovered: %s runs %d replicas, and sees %+v", h.label, serving, h.placement())
		}
		if serving > 0 && !h.hasCurrentData() {
			return fmt.Errorf("%s runs the app on outdated data: %+v", h.label, h.mark)
		}
	}
	if write := slices.Index(isKept, false); write >= 0 {
		return fmt.Errorf("an acknowledged write is lost: no node has number %d", write)
	}
	s.hasFaults = false
	return s.checkNoWork()
}
