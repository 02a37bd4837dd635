package clustertest

import (
	"fmt"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/settings"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/testutil/storytest"
)

// episode is one thing that happens to a cluster at rest. It concerns one node, and leaves all nodes up or booting.
type episode struct {
	name     string
	minNodes int
	play     func(*replicaStory, *Node) error
}

var episodes = []episode{
	{name: "requests", play: (*replicaStory).playRequests},
	{name: "new count in the files", play: (*replicaStory).playNewCount},
	{name: "replacement in place", play: (*replicaStory).playReplacement},
	{name: "drain", play: (*replicaStory).playDrain},
	{name: "power cut", play: (*replicaStory).playPowerCut},
	{name: "loss, return and rebalance", minNodes: 2, play: (*replicaStory).playLoss},
	{name: "split", minNodes: 2, play: (*replicaStory).playSplit},
	{name: "old records", minNodes: 2, play: (*replicaStory).playOldRecords},
	{name: "foreign records", minNodes: 2, play: (*replicaStory).playForeignRecords},
	{name: "overlapping commands", play: (*replicaStory).playOverlap},
	{name: "restart in turn", play: (*replicaStory).playRestart},
	{name: "interrupted restart", minNodes: 2, play: (*replicaStory).playInterruptedRestart},
}

func (s *replicaStory) playEpisode() error {
	e := storytest.Element(s.choices, "episode", episodes...)
	for e.minNodes > len(s.w.nodes) {
		e = storytest.Element(s.choices, "episode", episodes...)
	}
	return s.play(e)
}

func (s *replicaStory) play(e episode) error {
	n := s.pickNode()
	s.w.logf(n, "EPISODE %s", e.name)
	s.isUndisturbed = true
	err := e.play(s, n)
	if err == nil {
		err = s.settle()
	}
	if err != nil {
		return fmt.Errorf("%s (%s): %w", e.name, n.label, err)
	}
	return nil
}

// playRequests sends one request after the other, while the clock of one node is behind.
func (s *replicaStory) playRequests(n *Node) error {
	n.JumpClock(-time.Hour)
	for range 3 {
		s.sendRandomRequest(s.pickNode())
		s.runToRest()
	}
	n.JumpClock(time.Hour)
	return nil
}

// playNewCount writes a count that no file has into all files, which replaces a count that a user has set.
func (s *replicaStory) playNewCount(*Node) error {
	p := storytest.Element(s.choices, "edited program", s.programs...)
	count := s.choices.IntN("new count", maxCount+1)
	hasCount := func(n *Node) bool { return n.findSection(p.name) != nil && n.findSection(p.name).Count == count }
	if !p.isCounted() || slices.ContainsFunc(s.w.nodes, hasCount) {
		return nil
	}
	for _, n := range s.w.nodes {
		n.editSection(p.name, func(o *process.ReplicaOptions) { o.Count = count })
		s.w.Run(s.w.delay())
	}
	acknowledge := p.count.write(defaultCount)
	acknowledge()
	return nil
}

func (s *replicaStory) playReplacement(n *Node) error {
	replicas := s.runningReplicas(n)
	for _, ch := range replicas {
		n.replaceInPlace(ch)
	}
	s.runToRest()
	return checkUnmoved(replicas, "its replacement")
}

func (s *replicaStory) runningReplicas(nodes ...*Node) (replicas []*child) {
	for _, n := range nodes {
		for _, ch := range n.procs {
			if ch.info.IsReplica && ch.info.State == process.Running {
				replicas = append(replicas, ch)
			}
		}
	}
	return replicas
}

func checkUnmoved(replicas []*child, occasion string) error {
	for _, ch := range replicas {
		if !ch.isServing() {
			return fmt.Errorf("%s has moved because of %s", ch.info.Namespec(), occasion)
		}
	}
	return nil
}

// watchMoves calls begin, and checks that each program stays within its budget until the cluster is at rest.
func (s *replicaStory) watchMoves(begin func()) {
	before := map[*programModel][]int{}
	for _, p := range s.programs {
		for _, n := range s.w.nodes {
			before[p] = append(before[p], n.countServing(p.name))
		}
	}
	s.w.onStateChange = func() {
		for _, p := range s.programs {
			served := 0
			for i, n := range s.w.nodes {
				// A drain removes the process of a program that is on each node for good.
				if p.isCounted() || n.availability != cluster.Draining || n.countServing(p.name) > 0 {
					served += before[p][i]
				}
			}
			s.w.checkBudget(p.name, served, served-s.countServing(p), max(p.options.MaxUnavailable, 1))
		}
	}
	begin()
	s.runToRest()
	s.w.onStateChange = nil
}

func (s *replicaStory) playDrain(n *Node) error {
	s.watchMoves(n.drain)
	if err := s.settle(); err != nil {
		return err
	}
	for _, p := range s.programs {
		v, _ := n.core.View().FindReplicas(p.name)
		hasRoom := func(m *Node) bool { return m.couldRun(p, v, cluster.ReplicaView{}) }
		if p.isCounted() && !p.mayFail && n.countServing(p.name) > 0 && slices.ContainsFunc(s.eligibleNodes(p), hasRoom) {
			return fmt.Errorf("%s stays on the drained node", p.name)
		}
	}
	n.SetAvailability(cluster.Serving)
	return nil
}

// drain drains the node as a user does: a replica that has no other node stays.
func (n *Node) drain() {
	n.step(cluster.LocalKeepUnmovable{On: true})
	n.SetAvailability(cluster.Draining)
}

// playPowerCut restarts all nodes. One node comes back so early that it may form a cluster alone.
func (s *replicaStory) playPowerCut(n *Node) error {
	s.cutPower()
	n.Start()
	s.w.Run(storytest.Value(s.choices, "power cut time", 0, 20*time.Second))
	s.bootAll()
	return nil
}

func (s *replicaStory) playLoss(n *Node) error {
	n.Kill()
	if err := s.settle(); err != nil {
		return err
	}
	// The returning node reads its file last, so a file that differs may rightly remove replicas.
	v := s.w.liveNodes()[0].core.View()
	replicas := slices.DeleteFunc(s.runningReplicas(s.w.liveNodes()...), func(ch *child) bool {
		p, _ := v.FindReplicas(ch.programName())
		own := n.findSection(p.Name)
		return own != nil && own.ReplicaOptions != p.Definition.ReplicaOptions
	})
	n.Start()
	s.runToRest()
	if err := checkUnmoved(replicas, "the return of a node"); err != nil {
		return err
	}
	s.watchMoves(func() { s.pickNode().requestWithCallback(cluster.Rebalance{}, s.checkRebalanced) })
	return nil
}

func (s *replicaStory) checkRebalanced(reply cluster.Reply) {
	if reply.Err != nil && !s.mayAnyFail() {
		s.w.violate("the rebalance fails: %v", reply.Err)
	}
	for _, p := range s.programs {
		var counts []int
		for _, n := range s.eligibleNodes(p) {
			counts = append(counts, n.countServing(p.name))
		}
		if reply.Err == nil && !p.mayFail && slices.Max(counts)-slices.Min(counts) > 1 {
			s.w.violate("the rebalance reports success, but the nodes have %v replicas of %s", counts, p.name)
		}
	}
}

// surplusLimit is the time within which the Master must stop a surplus copy that it sees.
const surplusLimit = 5 * time.Second

// playSplit cuts a node off until both sides have started replicas, and checks that the surplus copies stop in time.
func (s *replicaStory) playSplit(n *Node) error {
	w := s.w
	s.maySplit = true
	w.Partition(nil, []string{n.label})
	w.Run(s.chooseTime("split time", maxLoss, 15*time.Second))
	w.Heal()
	w.Run(maxReturn + surplusLimit)
	for _, p := range s.programs {
		for index := range maxCount {
			name := fmt.Sprintf("%s_%d", p.name, index)
			if on := w.nodesRunning(name); len(on) > 1 {
				return fmt.Errorf("a surplus copy of %s has not stopped in time: it runs on %v", name, on)
			}
		}
	}
	s.runToRest()
	s.maySplit = false
	return nil
}

// playOldRecords lets a node miss a request. The node returns to the running cluster, or after a power cut.
func (s *replicaStory) playOldRecords(n *Node) error {
	n.Kill()
	s.runToRest()
	s.sendRandomRequest(storytest.Element(s.choices, "asked node", s.w.liveNodes()...))
	s.runToRest()
	if s.choices.OneIn("old records in power cut", 2) {
		s.cutPower()
	}
	s.bootAll()
	return nil
}

// playForeignRecords lets a node return with an empty disk, or with later records from its time alone or in another
// cluster. None of these records may take effect.
func (s *replicaStory) playForeignRecords(n *Node) error {
	n.Kill()
	id := fmt.Sprint("foreign ", s.w.now)
	n.disk.file = settings.File{Lineage: storytest.Element(s.choices, "lineage",
		settings.Lineage{},
		settings.Lineage{ID: id, IsStandalone: true},
		settings.Lineage{ID: id, Members: []string{n.id.Identifier, "x1.test:60000", "x2.test:60000"}},
	)}
	if p := storytest.Element(s.choices, "foreign program", s.programs...); n.disk.file.Lineage.ID != "" {
		n.disk.file.Records = []settings.Record{{
			Key:   settings.Key{Application: p.name.Group, Kind: settings.Run, Name: p.name.Process},
			Value: storytest.Value(s.choices, "foreign value", settings.Started, settings.Stopped),
			Clock: int64(n.wall() * 1e6),
			Node:  n.id.Identifier,
		}}
	}
	s.w.Run(s.chooseTime("foreign downtime", minLoss, 10*time.Second))
	if s.choices.OneIn("foreign records in power cut", 2) {
		s.cutPower()
	}
	s.bootAll()
	return nil
}
