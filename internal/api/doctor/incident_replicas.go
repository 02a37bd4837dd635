package doctor

import (
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/lib/shellword"
	"github.com/supvisors/supvisors/internal/process"
)

// findReplica returns the replica with a name, unless it should not run. With replicas=all, the replicas share their
// name, so the node counts too.
func (in *incident) findReplica(name, at string) *cluster.ReplicaView {
	for i, r := range in.program.Replicas {
		isOnNode := !in.program.Options.IsOnAllNodes || at == "" || r.Identifier == at
		if r.Name.String() == name && isOnNode && !r.IsStopped {
			return &in.program.Replicas[i]
		}
	}
	return nil
}

// dropCured removes the signs that a stop, a restart, a scale or another version has made obsolete. It also removes
// the failures of a version on trial, which are reported as a failed deploy.
func (in *incident) dropCured() {
	in.symptoms = slices.DeleteFunc(in.symptoms, func(s Symptom) bool {
		r := in.findReplica(s.Process, s.At)
		switch {
		case r == nil, in.isOnTrial(s.Version):
			return true
		case r.Info == nil:
			return s.Version != in.program.Definition.Version
		}
		// The node of a replica sees a restart directly, but the replica's former nodes do not.
		isRestarted := s.At != "" && s.At != r.Identifier && r.Info.Replica.Request > s.Last.UnixMicro()
		return isRestarted || s.Version != r.Info.Replica.Version
	})
	in.findings = slices.DeleteFunc(in.findings, func(p Problem) bool {
		if p.Check == Degraded {
			return false
		}
		r := in.findReplica(p.Name, p.At)
		if r == nil || r.Info == nil {
			return r == nil
		}
		// A replica without a restart_delay is EXITED only for a moment.
		isBrief := p.Check == Exited && (r.Info.WillRestart || r.Info.State != process.Exited) &&
			!slices.ContainsFunc(in.symptoms, func(s Symptom) bool { return s.Process == p.Name && s.WasDown })
		return isBrief || in.isOnTrial(r.Info.Replica.Version)
	})
}

// addMovedLoops adds a finding for each replica that is flapping if its failures on all nodes are counted together. The
// new node of a replica counts from zero, but a move does not fix a crash. Crashes on a node that gave up on the
// replica are ignored, because the failover from that node may have removed their cause.
// A restart of the node counts as a move.
func (in *incident) addMovedLoops() {
	ends := map[*cluster.ReplicaView][]time.Time{}
	hasMoved := map[*cluster.ReplicaView]bool{}
	for _, s := range in.symptoms {
		r := in.findReplica(s.Process, s.At)
		if s.At == "" && !s.SpansRestart || r.Info != nil && slices.Contains(r.Info.Replica.FailedOn.Names(), s.At) {
			continue
		}
		ends[r] = append(ends[r], s.RunEnds...)
		if s.SpansRestart || s.At != r.Identifier || r.Info == nil || r.Info.Replica.IsLeaving {
			hasMoved[r] = true
		}
	}
	for r := range hasMoved {
		slices.SortFunc(ends[r], time.Time.Compare)
		info := &process.Info{Group: r.Name.Group, Name: r.Name.Process, State: process.Running}
		info.FlappingUntil = process.FlappingUntil(ends[r], in.program.Definition.Version > 0)
		in.findings = append(in.findings, Process(info, in.facts.Now)...)
	}
}

// isOnTrial reports whether a roll-out is trying a version of the app, or is rolling it back.
func (in *incident) isOnTrial(version int) bool {
	r := in.facts.findRollout(in.name.Group)
	return r != nil && !r.Phase.Ended() && version == r.To.Number && version != r.Complete().Number
}

// describeReplicas turns the finding about one replica into the problem of its program.
func (in *incident) describeReplicas(p *Problem) {
	program := in.program
	if r := in.findReplica(p.Name, p.At); r != nil && p.Name != in.name.String() {
		p.attributeTo(r.Name)
		if p.Check == Unhealthy && r.IsUnhealthy() && !r.Info.AddressLost {
			p.Command = "supervisorctl restart " + shellword.Quote(p.Name)
		}
	}
	p.Name = in.name.String()
	p.Count = CountReplicas(program)
	p.Impact = p.Count.String()
	p.Since = program.DegradedSince
	for _, r := range program.Replicas {
		name := r.Name.String()
		if IsMissing(r) || slices.ContainsFunc(in.findings, func(f Problem) bool { return f.Name == name }) {
			p.Processes = append(p.Processes, name)
		}
		if IsMissing(r) && len(p.Evidence) < excerptLines {
			p.Evidence = append(p.Evidence, shorten(name+": "+r.Reason))
		}
	}
	p.Processes = slices.Compact(p.Processes)
}

// adviseMove adds the options that move a flapping replica off its node, if another node could take the replica.
// A program that exits on purpose in order to be restarted gets no such advice. restart_limit counts expected exits too,
// and would make the program FATAL on every node.
func (in *incident) adviseMove(p *Problem) {
	first := in.findings[0]
	r := in.findReplica(first.Name, first.At)
	if first.Check != Flapping || p.IsLeaseLost || r == nil || !r.WouldMoveIfFatal {
		return
	}
	hasRecycled := func(r cluster.ReplicaView) bool { return r.Info != nil && r.Info.Restarts > r.Info.Repairs }
	if slices.ContainsFunc(in.program.Replicas, hasRecycled) {
		return
	}
	p.Hint += "; if its host may be at fault, set restart_limit=3/600 so that it moves to another node, " +
		"and retry_fatal=60 so that it is retried if it fails on all nodes"
}
