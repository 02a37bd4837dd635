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

// This file sends the users' requests about replicas, remembers what they have asked for, and checks the replies.

const (
	// maxCount is the highest number of replicas in a story.
	maxCount = 6
	// defaultCount stands for the count of the configuration files.
	defaultCount = -1
	// wholeProgram stands for all replica numbers.
	wholeProgram = -1
)

// programModel is what the users know about a replicated program, independently of any core.
type programModel struct {
	name    process.Namespec
	options process.ReplicaOptions
	// mayFail is true if the program may be FATAL on some nodes.
	mayFail bool
	count   register[int]
	// isStopped has one register for each replica number.
	isStopped [maxCount]register[bool]
	// restartedAt is when a user sent the last restart of the whole program that has succeeded.
	restartedAt time.Duration
}

func (p *programModel) isCounted() bool { return !p.options.IsOnAllNodes && !p.options.IsJob }

// register holds the values that users have asked for, oldest first. A write that was not acknowledged may or may not
// have taken effect.
type register[T comparable] struct {
	values []T
	// acknowledged is the number of values up to and including the last acknowledged one.
	acknowledged int
}

// write adds a value, and returns the function that acknowledges it.
func (r *register[T]) write(value T) (acknowledge func()) {
	r.values = append(r.values, value)
	count := len(r.values)
	return func() { r.acknowledged = max(r.acknowledged, count) }
}

// allows reports whether the register may have a value now, given its initial value.
func (r *register[T]) allows(value, initial T) bool {
	return slices.Contains(append([]T{initial}, r.values...)[r.acknowledged:], value)
}

func (s *replicaStory) sendRandomRequest(n *Node) {
	p := storytest.Element(s.choices, "requested program", s.programs...)
	verb := storytest.Value(s.choices, "verb", cluster.VerbStart, cluster.VerbStop, cluster.VerbRestart)
	switch kind := s.choices.IntN("kind of request", 8); {
	case kind == 0:
		n.SendRequest(cluster.Rebalance{})
	case kind < 4 && p.isCounted():
		s.scale(n, p, s.choices.IntN("scale to", maxCount+2)+defaultCount)
	case kind < 6 && p.isCounted():
		s.control(n, p, verb, s.choices.IntN("replica", maxCount/2))
	default:
		s.control(n, p, verb, wholeProgram)
	}
}

// send sends a request. If the request succeeds, send checks that its records are on disk, and calls onSuccess.
func (s *replicaStory) send(n *Node, r cluster.Request, onSuccess func(result any)) {
	if n.core == nil || n.frozen {
		return
	}
	n.step(cluster.Timer{}) // This ends a batch, so that the View may be read.
	if n.core == nil || s.w.Violation != "" {
		return
	}
	before := n.core.View().Settings
	var written []settings.Record
	n.requestWithCallback(r, func(reply cluster.Reply) {
		if reply.Err == nil {
			s.checkStored(n, written)
			onSuccess(reply.Result)
		}
	})
	if n.core != nil {
		// A stop also ends an earlier restart. The reply to the stop does not wait for that restart's last record.
		endsRestart := func(r settings.Record) bool { return r.Kind == settings.Restarting && r.IsRemoved }
		written = slices.DeleteFunc(n.core.View().Settings.MissingIn(before), endsRestart)
	}
}

// checkStored checks that the records are on some disk, and on the disks of all nodes that n counts as running. A node
// that has reported a full disk needs them only in memory.
func (s *replicaStory) checkStored(n *Node, records []settings.Record) {
	written := settings.NewSet(records)
	isStored := false
	for _, m := range s.w.nodes {
		missing := written.MissingIn(settings.NewSet(m.disk.file.Records))
		isStored = isStored || len(missing) == 0
		switch seen := n.core.View().Instance(m.id.Identifier); {
		case len(missing) == 0, m != n && seen.State != cluster.InstanceRunning:
		case seen.SettingsError == "":
			s.w.violate("%s acknowledges %v, which %s does not have on disk", n.label, missing, m.label)
		case len(written.MissingIn(m.disk.refused)) > 0:
			s.w.violate("%s acknowledges %v, which %s has never received", n.label, missing, m.label)
		}
	}
	if !isStored {
		s.w.violate("%s acknowledges %v, which no node has stored", n.label, records)
	}
}

func (s *replicaStory) scale(n *Node, p *programModel, count int) {
	acknowledge := p.count.write(count)
	// A replica that the request removes or adds goes back to the state of its program, which is that of the last
	// number, because no request names that number alone.
	kept := count
	for _, m := range s.w.nodes {
		if own := m.findSection(p.name); own != nil {
			kept = min(kept, own.Count, slices.Min(p.count.values))
		}
	}
	for index := max(kept, 0); index < maxCount-1; index++ {
		for _, isStopped := range []bool{false, true} {
			if p.isStopped[maxCount-1].allows(isStopped, p.options.BeginsStopped) {
				p.isStopped[index].write(isStopped)
			}
		}
	}
	wanted := cluster.ReplicaCount{Program: p.name, Count: count, IsDefault: count == defaultCount}
	s.send(n, cluster.Scale{Counts: []cluster.ReplicaCount{wanted}}, func(result any) {
		acknowledge()
		o := result.([]cluster.ScaleOutcome)[0]
		if serving := s.countServing(p); s.isUndisturbed && len(o.Failures) == 0 && serving != o.Count {
			s.w.violate("%s reports success for %d replicas of %s, but %d run", n.label, o.Count, p.name, serving)
		}
	})
}

// control starts, stops or restarts one replica or the wholeProgram.
func (s *replicaStory) control(n *Node, p *programModel, verb cluster.ReplicaVerb, index int) {
	name := p.name
	if index != wholeProgram {
		name.Process = p.options.ReplicaName(name.Process, index)
	}
	var acknowledgments []func()
	for i := range p.isStopped {
		if index == wholeProgram || index == i {
			acknowledgments = append(acknowledgments, p.isStopped[i].write(verb == cluster.VerbStop))
		}
	}
	sentAt := s.w.now
	request := cluster.ControlReplicas{Verb: verb, Names: []process.Namespec{name}, Wait: true}
	request.InTurn = verb == cluster.VerbRestart && index == wholeProgram && s.choices.OneIn("restarts in turn", 2)
	s.send(n, request, func(result any) {
		for _, acknowledge := range acknowledgments {
			acknowledge()
		}
		outcomes := result.([]cluster.ReplicaOutcome)
		if verb == cluster.VerbRestart && index == wholeProgram && cluster.CombineOutcomes(outcomes) == nil {
			p.restartedAt = max(p.restartedAt, sentAt)
		}
		for _, o := range outcomes {
			if o.Err == nil && !s.maySplit && !s.isOutcomeTrue(p, verb, o, sentAt) {
				s.w.violate("%s reports success for %s too early", n.label, o.Name)
			}
		}
	})
}

// newsTime is how long a node may take to learn of a start on a node that has just booted.
const newsTime = maxLoss + maxReturn

// isOutcomeTrue reports whether a successful reply matches the real state of a replica. After a stop or a restart, no
// process of the replica may be left that started more than newsTime before the request; jobs are exempt. The replica
// must also be serving after a start or a restart, and not after a stop. This second check is skipped while requests
// and faults overlap, because they may change the replica before the reply arrives.
func (s *replicaStory) isOutcomeTrue(p *programModel, verb cluster.ReplicaVerb, o cluster.ReplicaOutcome,
	sentAt time.Duration) bool {
	isServing := false
	for _, n := range s.w.liveNodes() {
		ch := n.findConfigured(o.Name)
		if ch == nil || !p.isCounted() && o.Nick != n.label {
			continue
		}
		if verb != cluster.VerbStart && !ch.info.Job && ch.info.PID != 0 && ch.launched < sentAt-newsTime {
			return false
		}
		isServing = isServing || ch.isServing()
	}
	return !s.isUndisturbed || isServing == (verb != cluster.VerbStop)
}

// printableResult replaces the results that contain pointers, whose addresses would differ between two transcripts.
func printableResult(result any) any {
	var parts []string
	switch outcomes := result.(type) {
	case []cluster.ReplicaOutcome:
		for _, o := range outcomes {
			parts = append(parts, fmt.Sprintf("%s on %q (error: %v)", o.Name, o.Nick, o.Err))
		}
	case []cluster.ScaleOutcome:
		for _, o := range outcomes {
			parts = append(parts, fmt.Sprintf("%s %d/%d", o.Program, o.Running, o.Count))
		}
	default:
		return result
	}
	return parts
}
