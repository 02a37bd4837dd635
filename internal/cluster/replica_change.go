package cluster

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/supvisors/supvisors/internal/cluster/settings"
	"github.com/supvisors/supvisors/internal/process"
)

// ReplicaChange describes what a roll-out does to one replicated program. The Master fixes it before any node
// changes, and its methods give the ReplicaPlan for each step of the roll-out. Nodes are named by their nicks.
type ReplicaChange struct {
	Program process.Namespec `json:"program"`
	// Before and After hold the options in force, including a count that scale has set. Before is nil for a new
	// program, and After is nil for a removed one.
	Before *process.ReplicaOptions `json:"before,omitempty"`
	After  *process.ReplicaOptions `json:"after,omitempty"`
	// Configured and Version are the count and the app version that nodes publish once they have changed.
	Configured int `json:"configured,omitempty"`
	Version    int `json:"version,omitempty"`
	// ReplacesChildren is true if each running replica has to end up with Version. It is false if
	// restart_on_deploy=false keeps the replicas running.
	ReplacesChildren bool `json:"replaces_children,omitempty"`
	// IsScaled is true if the count in After is one that scale has set.
	IsScaled bool `json:"scaled,omitempty"`
	// Holders maps the numbers of the existing replicas to their nodes. Added does so for those that get a node.
	Holders map[int]string `json:"holders,omitempty"`
	Added   map[int]string `json:"added,omitempty"`
	// Excluded lists the nodes from which the version removes the program.
	Excluded []string `json:"excluded,omitempty"`
	// Pending lists the numbers of the replicas that had no node and get none.
	Pending []int `json:"pending,omitempty"`
	// Down lists the numbers of the replicas that should have been RUNNING before the roll-out, but were not.
	Down []int `json:"down,omitempty"`
	// FreesPorts is true if the surplus replicas cannot stop last, because another program needs their ports.
	FreesPorts bool `json:"frees_ports,omitempty"`
	// Predecessor is set if another program has served the program's domain in the previous version.
	Predecessor process.Namespec `json:"predecessor,omitzero"`
	// Takeovers lists the URLs that the program gets from other programs or entries.
	Takeovers []Takeover `json:"takeovers,omitempty"`
	// Incompatible is empty unless the program is added or removed.
	Incompatible []IncompatibleProgram `json:"rivals,omitempty"`
	// IncompatibleProcesses lists the processes with the policy QUORUM that must not overlap with this exclusive
	// program. They are the removed processes if the program is added, and the added processes if it is removed.
	IncompatibleProcesses []process.Namespec `json:"incompatible_processes,omitempty"`
	// Spare is nil if the program changes without a spare. NoSpare is then a clause that says why, if it needs one.
	Spare   *Spare `json:"spare,omitempty"`
	NoSpare string `json:"no_spare,omitempty"`
}

// isNumbered reports whether a program has a count of replicas, and not one process on each node.
func isNumbered(o process.ReplicaOptions) bool { return !o.IsOnAllNodes && !o.IsJob }

// keepsKind reports whether the program has the same kind of replicas before and after the change.
func (c *ReplicaChange) keepsKind() bool {
	return c.Before != nil && c.After != nil &&
		c.Before.IsOnAllNodes == c.After.IsOnAllNodes && c.Before.IsJob == c.After.IsJob
}

// Activates reports whether the program gets replicas that start by themselves, and had none of that kind before.
func (c *ReplicaChange) Activates() bool {
	return c.After != nil && !c.After.BeginsStopped && (!c.keepsKind() || c.Before.BeginsStopped)
}

// StopsLast reports whether a replica keeps running the old version on a node until all nodes have changed. It is
// also true for the spare, which has the new version.
func (c *ReplicaChange) StopsLast(node string, index int) bool {
	if slices.Contains(c.Excluded, node) {
		return !c.FreesPorts && len(c.IncompatibleProcesses) == 0
	}
	return c.keepsKind() && isNumbered(*c.After) && index >= c.After.Count
}

// Adds reports whether a replica exists only because the change raises the count, or as its spare.
func (c *ReplicaChange) Adds(index int) bool {
	return c.keepsKind() && isNumbered(*c.Before) && index >= c.Before.Count
}

// PlanBefore returns the plan that keeps or restores the replicas of the old version.
func (c *ReplicaChange) PlanBefore() ReplicaPlan {
	plan := ReplicaPlan{Program: c.Program, Pinned: c.Holders, IsWithdrawn: c.isAdded()}
	if c.Before != nil {
		plan.Options = *c.Before
	}
	return plan
}

// PlanRollback returns the plan for the time in which the nodes return to the old version.
func (c *ReplicaChange) PlanRollback() ReplicaPlan {
	plan := c.PlanBefore()
	plan.KeepsSurplus = !c.keepsKind()
	plan.WithdrawnVersion = c.Version
	plan.Options.HasAutoPort = plan.Options.HasAutoPort || (c.keepsKind() && c.After.HasAutoPort)
	return plan
}

// PlanTurns returns the plan for the time in which the nodes change. started lists the nodes whose turn has come.
func (c *ReplicaChange) PlanTurns(started []string) ReplicaPlan {
	if c.After == nil {
		return c.PlanBefore()
	}
	plan := ReplicaPlan{
		Program:      c.Program,
		Options:      *c.After,
		Added:        map[int]string{},
		Pinned:       map[int]string{},
		Configured:   c.Configured,
		Version:      c.Version,
		KeepsSurplus: !c.keepsKind(),
	}
	options := &plan.Options
	if c.keepsKind() {
		maps.Copy(plan.Pinned, c.Holders)
		options.BeginsStopped = c.Before.BeginsStopped
		options.HasAutoPort = options.HasAutoPort || c.Before.HasAutoPort
		if !c.FreesPorts || c.Before.Count < options.Count {
			options.Count = c.Before.Count
		}
	} else if isNumbered(*options) {
		options.Count = 0
	}
	if c.Spare != nil && slices.Contains(started, c.Spare.Node) {
		plan.Spare = c.Spare
	}
	for index, node := range c.Added {
		if index < options.Count {
			plan.Pinned[index] = node
		} else if slices.Contains(started, node) {
			plan.Added[index] = node
		}
	}
	return plan
}

// PlanAfter returns the plan that applies once all nodes have changed. It removes the surplus replicas, and moves
// those that cannot stay on their nodes.
func (c *ReplicaChange) PlanAfter() ReplicaPlan {
	plan := ReplicaPlan{Program: c.Program, Version: c.Version, Excluded: c.Excluded, EnforcesLimit: true}
	plan.ReplacesChildren = c.ReplacesChildren
	if c.After != nil {
		plan.Options = *c.After
	}
	return plan
}

// ScaleUpdate returns the record that adapts a count from scale to the new version, and false if none is needed. The
// count of a removed program stays stored, because a rollback may bring the program back.
func (c *ReplicaChange) ScaleUpdate(current settings.Set) (settings.Record, bool) {
	scale, ok := current.Get(programKey(c.Program, settings.Count))
	if !ok || c.After == nil || (isNumbered(*c.After) && scale.Configured == c.Configured) {
		return settings.Record{}, false
	}
	scale.Configured = c.Configured
	scale.IsRemoved = !c.IsScaled
	return scale, true
}

// DescribeInheritedStop returns a warning if a user's earlier command holds back a program that the change activates,
// or "". Stops and counts outlive their program, so that no rollback or reverted commit starts what a user has stopped.
func (c *ReplicaChange) DescribeInheritedStop(v *View) string {
	if !c.Activates() {
		return ""
	}
	if c.IsScaled && c.After.Count == 0 && c.Configured > 0 {
		return fmt.Sprintf("%s is still scaled to 0; to run it: supervisorctl scale %[1]s=default", c.Program)
	}
	var suffixes []string
	if isNumbered(*c.After) {
		for index := range c.After.Count {
			suffixes = append(suffixes, indexSuffix(index))
		}
	} else {
		suffixes = mapSlice(v.Instances, func(i *InstanceView) string { return nickSuffix(i.Nick) })
	}
	for _, suffix := range suffixes {
		if lastRequestIn(v.Settings, c.Program, suffix).Value == settings.Stopped {
			return fmt.Sprintf("an earlier stop of %s still applies; to run it: supervisorctl start %[1]s", c.Program)
		}
	}
	return ""
}

// DescribeCount returns a line such as "shop:web: 3 -> 5", or "" if the count does not change.
func (c *ReplicaChange) DescribeCount() string {
	before, after := formatCount(c.Before), formatCount(c.After)
	if before == after {
		return ""
	}
	return fmt.Sprintf("%s: %s -> %s", c.Program, before, after)
}

func formatCount(o *process.ReplicaOptions) string {
	switch {
	case o == nil:
		return "0"
	case o.IsOnAllNodes:
		return "all"
	}
	return strconv.Itoa(o.Count)
}

// ListPending returns the names of the replicas that stay pending, or "" if there are none.
func (c *ReplicaChange) ListPending() string {
	if len(c.Pending) == 0 || c.After == nil {
		return ""
	}
	const maxNames = 10
	var names []string
	for _, index := range c.Pending[:min(len(c.Pending), maxNames)] {
		names = append(names, c.replicaName(index).String())
	}
	text := strings.Join(names, " ")
	if len(c.Pending) > maxNames {
		text += fmt.Sprintf(" and %d more", len(c.Pending)-maxNames)
	}
	return text
}

func (c *ReplicaChange) replicaName(index int) process.Namespec {
	return process.Namespec{Group: c.Program.Group, Process: c.After.ReplicaName(c.Program.Process, index)}
}

// ContendsForPorts reports whether the change takes ports that another running change needs, or would need for its
// rollback. Programs that already had the same ports do not contend, because they are on different nodes.
func (c *ReplicaChange) ContendsForPorts(other ReplicaChange) bool {
	overlap := func(a, b *process.ReplicaOptions) bool {
		return a != nil && b != nil && portsOf(*a).overlaps(portsOf(*b))
	}
	return !overlap(c.Before, other.Before) && (overlap(c.After, other.After) || overlap(c.After, other.Before))
}
