package cluster

import (
	"cmp"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/cluster/settings"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/process/dependency"
)

// ProgramsOf returns the replicated programs of an application, sorted by name.
func (v *View) ProgramsOf(application string) []*ProgramView {
	first, _ := slices.BinarySearchFunc(v.Programs, application, func(p *ProgramView, name string) int {
		return cmp.Compare(p.Name.Group, name)
	})
	end := first
	for end < len(v.Programs) && v.Programs[end].Name.Group == application {
		end++
	}
	return v.Programs[first:end:end]
}

// Program returns the replicated program of that name, or nil.
func (v *View) Program(name process.Namespec) *ProgramView {
	for _, p := range v.ProgramsOf(name.Group) {
		if p.Name == name {
			return p
		}
	}
	return nil
}

// ContradictsScale reports whether scale has set the count of a program, and no node has the replicas option that
// the program had at that time.
func (v *View) ContradictsScale(p *ProgramView) bool {
	scale, ok := v.Settings.Get(programKey(p.Name, settings.Count))
	return ok && !slices.ContainsFunc(p.Offers, func(o Offer) bool { return o.Count == scale.Configured })
}

// FindReplicas returns the replicas that a name selects, and their program. The name is that of a replica or of a
// replicated program. The program is nil if the name is neither.
func (v *View) FindReplicas(name process.Namespec) (*ProgramView, []ReplicaView) {
	for _, p := range v.ProgramsOf(name.Group) {
		if p.Name == name {
			return p, p.Replicas
		}
		if found := matching(p.Replicas, func(r ReplicaView) bool { return r.Name == name }); found != nil {
			return p, found
		}
		if found := matching(p.Lingering, func(r ReplicaView) bool { return r.Name == name }); found != nil {
			return p, found
		}
	}
	return nil, nil
}

// AddMissingReplicas checks a dependency against the replicated programs, and adds those to missing of which no
// replica meets it. If the local node runs a replica for itself, only that one counts. The result reports whether the
// dependency names any replicated program or replica.
func (v *View) AddMissingReplicas(missing *dependency.Missing, need process.Dependency) (known bool) {
	for _, p := range v.Programs {
		name, replicas := p.Name, p.replicasServing(v.Self.Nick)
		program := process.QualifyProgram(p.Name, p.Definition.Version)
		if !need.Matches(program, p.Name) {
			if !strings.HasPrefix(need.Name, p.Name.Group) {
				continue
			}
			replicas = matching(replicas, func(r ReplicaView) bool { return need.Matches(program, r.Name) })
			if len(replicas) == 0 {
				continue
			}
			name = replicas[0].Name
		}
		known = true
		status := bestStatus(replicas, need.Exited)
		if need.RestartWith {
			status.Runs = listRuns(mapSlice(replicas, func(r ReplicaView) ProcessAt {
				return ProcessAt{Identifier: r.Identifier, Info: r.Info}
			}))
		}
		missing.Add(name.String(), need.Exited, status)
	}
	return known
}

// replicasServing returns the replicas that can satisfy a dependency on a node. For a service with replicas=all, that
// is only the node's own replica. A node has none, and uses those of the others, if it is drained, or if the program is
// disabled there or placed elsewhere.
func (p *ProgramView) replicasServing(nick string) []ReplicaView {
	if p.Options.IsOnAllNodes && p.IsService() {
		if own := matching(p.Replicas, func(r ReplicaView) bool { return r.IsMeantFor(nick) }); own != nil {
			return own
		}
	}
	return p.Replicas
}

// bestStatus returns the status of the replica that is closest to meeting a dependency.
func bestStatus(replicas []ReplicaView, needsExit bool) dependency.Status {
	best := dependency.Status{State: process.Stopped}
	for _, r := range replicas {
		if needsExit && r.keepsSuccess { // The record of the run outlives the process and its node.
			return dependency.Status{State: process.Exited, Expected: true}
		}
		s := dependency.Status{State: process.Stopped, WillRestart: r.Progress == ReplicaChanging && !r.IsStopped}
		if r.Info != nil {
			s.State = r.Info.State
			s.Expected = r.Info.Expected
			s.BlockedBy = r.Info.BlockedBy
			s.WillRestart = s.WillRestart || r.Info.isActive()
		}
		meetsDependency := s.State == process.Running
		if needsExit {
			meetsDependency = s.State == process.Exited && s.Expected
		}
		if meetsDependency {
			return s
		}
		if !best.WillRestart {
			best = s
		}
	}
	return best
}

// StandsInForMaster reports whether the local node must repeat the Master's alarms about an app. That is the task of
// the first running node with the app, if the Master lacks the app and therefore its [notify:x] sections.
func (v *View) StandsInForMaster(app string) bool {
	var nodes []string
	for _, p := range v.ProgramsOf(app) {
		for _, offer := range p.Offers {
			if i := v.Instance(offer.Identifier); i != nil && i.State == InstanceRunning && offer.Version > 0 {
				nodes = append(nodes, offer.Identifier)
			}
		}
	}
	if len(nodes) == 0 || slices.Min(nodes) != v.Self.Identifier {
		return false
	}
	master := v.Self.Modes.Master
	return master != "" && !slices.Contains(nodes, master)
}
