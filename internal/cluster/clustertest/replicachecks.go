package clustertest

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/settings"
	"github.com/supvisors/supvisors/internal/process"
)

// checkSpawn checks the start of a replica's child. It must be the only one, unless nodes may have lost contact.
func (s *replicaStory) checkSpawn(n *Node, ch *child) {
	if !ch.info.IsReplica {
		return
	}
	ch.launched = s.w.now
	name := ch.info.Namespec()
	p := s.programs[slices.IndexFunc(s.programs, func(p *programModel) bool { return p.name == ch.programName() })]
	if s.isUndisturbed && !ch.isSpare && !p.isStopped[ch.info.Index].allows(false, p.options.BeginsStopped) {
		s.w.violate("%s starts the stopped %s", n.label, name)
	}
	for _, m := range s.w.liveNodes() {
		if other := m.findConfigured(name); m != n && other != nil && other.info.PID != 0 && p.isCounted() && !s.maySplit {
			s.w.violate("%s runs twice, on %s and %s", name, m.label, n.label)
		}
	}
}

func (s *replicaStory) countServing(p *programModel) (count int) {
	for _, n := range s.w.nodes {
		count += n.countServing(p.name)
	}
	return count
}

func (n *Node) countServing(program process.Namespec) int {
	return len(slices.DeleteFunc(n.copiesOf(program), func(ch *child) bool { return !ch.isServing() }))
}

// eligibleNodes returns the nodes that may get replicas of a program.
func (s *replicaStory) eligibleNodes(p *programModel) []*Node {
	return slices.DeleteFunc(s.w.liveNodes(), func(n *Node) bool {
		return n.findSection(p.name) == nil || n.availability != cluster.Serving
	})
}

// restTime covers one tick of each node. No process events get lost in these stories, so idleTime is not needed.
const restTime = 6 * time.Second

func (s *replicaStory) runToRest() { s.w.runUntilIdleFor(restTime, s.w.quietTime) }

// settle lets the cluster come to rest, and checks all that must hold then.
func (s *replicaStory) settle() error {
	w := s.w
	s.runToRest()
	if err := s.checkNoWork(); err != nil {
		return err
	}
	if err := cmp.Or(s.checkAgreement(), s.checkPorts()); err != nil {
		return err
	}
	for _, p := range s.programs {
		v, _ := w.liveNodes()[0].core.View().FindReplicas(p.name)
		if v == nil {
			return fmt.Errorf("%s is not listed", p.name)
		}
		if err := cmp.Or(s.checkDesired(p, v), s.checkActual(p, v)); err != nil {
			return fmt.Errorf("%w\n%s", err, describeProgram(v))
		}
	}
	return w.CheckSettled()
}

// checkNoWork checks that no core reviews a program while nothing happens. Each review makes a new ProgramView.
func (s *replicaStory) checkNoWork() error {
	w := s.w
	defer func(upgrades int) { w.upgrades = upgrades }(w.upgrades)
	w.upgrades = 0
	programs := func() (all []*cluster.ProgramView) {
		for _, n := range w.liveNodes() {
			n.step(cluster.Timer{})
			all = append(all, n.core.View().Programs...)
		}
		return all
	}
	before := programs()
	w.Run(restTime)
	switch {
	case w.Violation != "":
		return errors.New(w.Violation)
	case !slices.Equal(before, programs()):
		return errors.New("the cores keep working on replicas at rest")
	}
	return nil
}

// checkAgreement checks that all nodes show the same replicas, and have the same settings on disk.
func (s *replicaStory) checkAgreement() error {
	nodes := s.w.liveNodes()
	first := nodes[0].core.View()
	for _, n := range nodes {
		v := n.core.View()
		if stored := settings.NewSet(n.disk.file.Records).All(); !slices.Equal(stored, first.Settings.All()) {
			return fmt.Errorf("the settings differ: %s stores %v, not %v", n.label, stored, first.Settings.All())
		}
		if ours, theirs := describePrograms(first), describePrograms(v); ours != theirs {
			return fmt.Errorf("the replicas differ:\n%s:\n%s%s:\n%s", nodes[0].label, ours, n.label, theirs)
		}
	}
	return nil
}

func describePrograms(v *cluster.View) string {
	var b strings.Builder
	for _, p := range v.Programs {
		b.WriteString(describeProgram(p))
	}
	return b.String()
}

func describeProgram(p *cluster.ProgramView) string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s %d/%d, max_per_node=%d\n", p.Name, p.Running, p.Desired, p.Options.MaxPerNode)
	for _, r := range slices.Concat(p.Replicas, p.Surplus) {
		fmt.Fprintf(&b, "  %s on %q: %s\n", r.Name, r.Nick, r.Reason)
	}
	return b.String()
}

// checkPorts checks that no two replicas that run on a node have the same port.
func (s *replicaStory) checkPorts() error {
	for _, n := range s.w.liveNodes() {
		owners := map[int]process.Namespec{}
		for _, ch := range n.procs {
			port, name := ch.info.Replica.Port, ch.info.Namespec()
			if port == 0 || !ch.isServing() {
				continue
			}
			if owner, isTaken := owners[port]; isTaken {
				return fmt.Errorf("%s and %s share the port %d", owner, name, port)
			}
			owners[port] = name
		}
	}
	return nil
}

// checkDesired compares the desired state that the cluster shows with the files and the users' requests.
func (s *replicaStory) checkDesired(p *programModel, v *cluster.ProgramView) error {
	var latest *section
	for _, n := range s.w.nodes {
		if own := n.findSection(p.name); own != nil && (latest == nil || own.ReadAt > latest.ReadAt) {
			latest = own
		}
	}
	count := defaultCount
	if v.IsScaled {
		count = len(v.Replicas)
	}
	switch {
	case v.Spare() != nil:
		return errors.New("a spare is left behind")
	case !p.count.allows(count, defaultCount):
		return fmt.Errorf("an acknowledged count is lost: got %d after %+v", count, p.count)
	case p.isCounted() && !v.IsScaled && len(v.Replicas) != latest.Count, v.Options.MaxPerNode != latest.MaxPerNode:
		return fmt.Errorf("the file that was read last has %+v", latest.ReplicaOptions)
	case !p.isCounted() && len(v.Replicas) < len(s.eligibleNodes(p)):
		return errors.New("an eligible node has no replica")
	}
	for _, r := range v.Replicas {
		if !p.isStopped[r.Index].allows(r.IsStopped, p.options.BeginsStopped) {
			return fmt.Errorf("an acknowledged start or stop of %s is lost: %+v", r.Name, p.isStopped[r.Index])
		}
	}
	return nil
}

// checkActual checks that exactly the desired replicas run, except those that no node can run.
func (s *replicaStory) checkActual(p *programModel, v *cluster.ProgramView) error {
	ready := 0
	for _, r := range v.Replicas {
		switch {
		case r.IsStopped && r.Progress == cluster.ReplicaStopped:
		case !r.IsStopped && r.Progress == cluster.ReplicaReady:
			ready++
			ch := s.w.Node(r.Nick).findConfigured(r.Name)
			if ch == nil || !ch.isServing() {
				return fmt.Errorf("%s is shown as ready, but does not run", r.Name)
			}
			if !ch.info.Job && ch.launched < p.restartedAt && !v.IsDegraded() {
				return fmt.Errorf("%s has missed a restart", r.Name)
			}
			if port := r.Info.Replica.Port; p.options.HasAutoPort && port != v.Options.Port+r.Index && !p.mayFail {
				return fmt.Errorf("%s has the port %d, but its range begins at %d", r.Name, port, v.Options.Port)
			}
		case r.Progress != cluster.ReplicaStuck || r.Reason == "":
			return fmt.Errorf("%s is still changing", r.Name)
		case slices.ContainsFunc(s.eligibleNodes(p), func(n *Node) bool { return n.couldRun(p, v, r) }):
			return fmt.Errorf("%s is down, although a node could run it", r.Name)
		}
	}
	for _, r := range v.Surplus {
		if v.Running == 0 && v.Desired > 0 && p.isCounted() && r.Info.State == process.Running {
			ready++ // The copy stands in for the replicas.
			continue
		}
		// A program with replicas=all outlasts the other replicas on a draining node, which may have no other node.
		n := s.w.Node(r.Nick)
		isAwaited := func(ch *child) bool {
			return ch.isServing() && (!ch.info.IsReplica || ch.info.Name != ch.info.Program)
		}
		if !p.options.IsOnAllNodes || n.availability != cluster.Draining || !slices.ContainsFunc(n.procs, isAwaited) {
			return fmt.Errorf("a surplus copy of %s stays", r.Name)
		}
		ready += n.countServing(p.name)
	}
	if serving := s.countServing(p); serving != ready {
		return fmt.Errorf("%d replicas run instead of %d", serving, ready)
	}
	for _, n := range s.w.nodes {
		if limit := v.Options.MaxPerNode; limit > 0 && n.countServing(p.name) > limit {
			return fmt.Errorf("%s exceeds max_per_node", n.label)
		}
	}
	return nil
}

func (s *replicaStory) mayAnyFail() bool {
	return slices.ContainsFunc(s.programs, func(p *programModel) bool { return p.mayFail })
}

// couldRun reports whether an eligible node has room for a replica, and could start it.
func (n *Node) couldRun(p *programModel, v *cluster.ProgramView, r cluster.ReplicaView) bool {
	hasRoom := v.Options.MaxPerNode == 0 || n.countServing(p.name) < v.Options.MaxPerNode
	return hasRoom && !n.findSection(p.name).behavior.FailStart && (p.isCounted() || r.Nick == "" || r.Nick == n.label)
}
