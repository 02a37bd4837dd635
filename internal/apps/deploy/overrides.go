package deploy

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/configfiles"
	"github.com/supvisors/supvisors/internal/intent"
	"github.com/supvisors/supvisors/internal/lib/shellword"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// An override is a user's scale, stop or pause that keeps a program from running as the files of its set say. A
// roll-out leaves it in force, so the plan lists it. This file finds the overrides.

// localStop is a process without replicas that a user has stopped or paused, as one node reports it.
type localStop struct {
	Process process.Namespec `json:"process"`
	IsJob   bool             `json:"job,omitempty"`
	// IsLocal is true if the stop holds only for the copy on the reporting node.
	IsLocal bool `json:"local,omitempty"`
}

// listStops returns the stopped processes without replicas that a set would have running or scheduled. cfg and next are
// the configuration and the rules with that set. next is nil without a cluster.
func (s *sets) listStops(name string, cfg *config.Config, next *rules.Set) (stops []localStop) {
	isEnabled := map[process.Namespec]bool{}
	for _, p := range s.local.Supervisor.Processes() {
		isEnabled[p.Spec.Namespec()] = p.Spec.Replica == nil && !p.Info.Disabled
	}
	for _, spec := range s.plannedSpecs(name, cfg) {
		ns := spec.Namespec()
		if spec.Replica != nil || !isEnabled[ns] || !runsWithoutRequest(cfg, next, spec) {
			continue
		}
		if record := s.local.Supervisor.Book(ns).Resolve(ns, s.local.NodeName); record.Want == intent.Stop {
			stops = append(stops, localStop{
				Process: ns,
				IsJob:   spec.Schedule != "",
				IsLocal: record.Node != "" && next != nil,
			})
		}
	}
	return stops
}

// runsWithoutRequest reports whether the files ask for a process to run or to be scheduled. A step does not count,
// because nothing is missing once it has run.
func runsWithoutRequest(cfg *config.Config, next *rules.Set, spec *process.Spec) bool {
	switch {
	case spec.Schedule != "":
		return true
	case next == nil:
		return spec.Autostart
	case next.Program(spec.Group, spec.Name).WaitExit:
		return false
	}
	return configfiles.Autostarts(cfg, next, spec) || configfiles.IsStartedByRules(next, spec)
}

// describeOverrides returns a line for each override that outlasts the roll-out of a set, with the command that ends it.
func (t *draftOrder) describeOverrides(v *cluster.View) (lines []string) {
	for _, c := range t.Replicas {
		p := v.Program(c.Program)
		if p == nil || c.After == nil {
			continue
		}
		if c.IsScaled && c.After.Count != c.Configured {
			lines = append(lines, fmt.Sprintf("%s is scaled to %d, and the files say %d; "+
				"to undo: supervisorctl scale %[1]s=default", c.Program, c.After.Count, c.Configured))
		}
		if !c.After.BeginsStopped {
			lines = append(lines, describeStoppedReplicas(p, c.After)...)
		}
	}
	return append(lines, t.describeLocalStops()...)
}

// describeStoppedReplicas describes the replicas of a program that a user has stopped, and that the new options keep.
func describeStoppedReplicas(p *cluster.ProgramView, next *process.ReplicaOptions) (lines []string) {
	isNumbered := !next.IsOnAllNodes && !next.IsJob
	kept := slices.DeleteFunc(slices.Clone(p.RegularReplicas()), func(r cluster.ReplicaView) bool {
		return isNumbered && r.Index >= next.Count
	})
	stopped := slices.DeleteFunc(slices.Clone(kept), func(r cluster.ReplicaView) bool { return !r.IsStoppedByUser })
	switch {
	case len(stopped) == 0:
		return nil
	case len(stopped) == len(kept):
		return []string{describeStop(p.Name, next.IsJob, nil)}
	}
	var nodes []string
	for _, r := range stopped {
		if isNumbered {
			lines = append(lines, describeStop(r.Name, false, nil))
		} else {
			nodes = append(nodes, r.Nick)
		}
	}
	if nodes != nil {
		lines = append(lines, describeStop(p.Name, next.IsJob, nodes))
	}
	return lines
}

// describeLocalStops merges the stops that the nodes have reported. It omits the programs that change their kind,
// because the plan says separately which of them stay stopped.
func (t *draftOrder) describeLocalStops() (lines []string) {
	changesKind := map[process.Namespec]bool{}
	for _, c := range mergeKindChanges(t.preflights) {
		for _, name := range c.Former {
			changesKind[name] = true
		}
	}
	nodes := map[localStop][]string{}
	for _, node := range slices.Sorted(maps.Keys(t.preflights)) {
		for _, stop := range t.preflights[node].Stops {
			nodes[stop] = append(nodes[stop], node)
		}
	}
	for stop, on := range nodes {
		if !stop.IsLocal {
			on = nil
		}
		if !changesKind[stop.Process] {
			lines = append(lines, describeStop(stop.Process, stop.IsJob, on))
		}
	}
	slices.Sort(lines)
	return lines
}

// describeStop returns the line for a stopped process or a paused job. nodes is nil if the stop holds everywhere.
func describeStop(name process.Namespec, isJob bool, nodes []string) string {
	state, remedy, command := "stopped", "to undo", "supervisorctl start "+shellword.Quote(name.String())
	if isJob {
		state, remedy = "paused", "to run it now and resume it"
	}
	if nodes != nil {
		state += " on " + strings.Join(nodes, ", ")
		command += " --nodes " + shellword.Quote(strings.Join(nodes, ","))
	}
	return fmt.Sprintf("%s is %s; %s: %s", name, state, remedy, command)
}
