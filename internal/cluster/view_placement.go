package cluster

import (
	"slices"

	"github.com/supvisors/supvisors/rules"
)

// This file says where the rules allow a managed process. It ignores the load of the nodes, which matters only if the
// cluster chooses the node.

// AllowsStartOn reports whether a managed process may start on a node. The rules must allow that. A drained node counts
// only if no other node could take the process, because the drain would move the process at once.
func (v *View) AllowsStartOn(p *ProcessView, n *InstanceView) bool {
	couldTake := func(other *InstanceView) bool {
		return describeNode(other).IsAvailable && v.fitsRules(p, other) && !p.At(other.Identifier).Disabled
	}
	return v.fitsRules(p, n) && (n.Availability == Serving || !slices.ContainsFunc(v.Instances, couldTake))
}

// fitsRules reports whether a node has the program of a managed process, and identifiers and distribution allow a start
// there. A process whose rule has @ or # is allowed nowhere until the cluster has assigned its node.
func (v *View) fitsRules(p *ProcessView, n *InstanceView) bool {
	if p.At(n.Identifier) == nil {
		return false
	}
	app := v.Application(p.Namespec.Group)
	if app.Rules.Distribution == rules.AllInstances {
		return v.namesNode(p.Identifiers, n)
	}
	return v.namesNode(app.Identifiers, n) && !v.isApartFromApplication(app, p, n)
}

// ExplainMisplacement returns the rule that forbids the copy of a managed process on a node, or "" if there is none.
func (v *View) ExplainMisplacement(p *ProcessView, n *InstanceView) string {
	app := v.Application(p.Namespec.Group)
	if app.Rules.Distribution == rules.AllInstances {
		// The nodes may disagree on the assignments for @ and #, so any node of the list may be the right one.
		ids := p.Rules.Identifiers
		if isUnlisted := !ids.All && !v.namesNode(ids.Names, n); isUnlisted || (ids.At && isSecondOnNode(app, p, n)) {
			return "identifiers"
		}
		return ""
	}
	switch {
	case !v.namesNode(app.Identifiers, n):
		return "identifiers"
	case v.isApartFromApplication(app, p, n):
		return "distribution"
	}
	return ""
}

// isSecondOnNode reports whether a process shares the node n with a process of its program to which @ has assigned that
// node. That can follow a change of the rule or of the nodes, which moves no running process.
func isSecondOnNode(app *ApplicationView, p *ProcessView, n *InstanceView) bool {
	own := p.At(n.Identifier)
	if own == nil || slices.Contains(p.Identifiers, n.Identifier) {
		return false
	}
	return slices.ContainsFunc(app.Processes, func(other *ProcessView) bool {
		if !other.Rules.Identifiers.At || !slices.Contains(other.Identifiers, n.Identifier) {
			return false
		}
		info := other.At(n.Identifier)
		return info != nil && info.Program == own.Program && slices.Contains(other.Running, n.Identifier)
	})
}

// namesNode reports whether a resolved identifiers rule includes a node.
func (v *View) namesNode(identifiers []string, n *InstanceView) bool {
	isNode := func(other *InstanceView) bool { return other.Identifier == n.Identifier }
	return slices.ContainsFunc(identifiers, func(name string) bool {
		return name == "*" || slices.ContainsFunc(v.Resolve(name), isNode)
	})
}

// isApartFromApplication reports whether running p on the node n separates p from the rest of an application that must
// stay together. That is the case if other processes of the application run on an allowed node, and none of them runs
// on n or, for SINGLE_NODE, on the host of n.
func (v *View) isApartFromApplication(app *ApplicationView, p *ProcessView, n *InstanceView) (isApart bool) {
	for _, other := range app.Processes {
		if other.Namespec == p.Namespec || !other.FollowsSequence() {
			continue
		}
		for _, id := range other.Running {
			m := v.Instance(id)
			if m == nil || !v.namesNode(app.Identifiers, m) {
				continue
			}
			if id == n.Identifier || (app.Rules.Distribution == rules.SingleNode && m.sameMachine(n.Identity)) {
				return false
			}
			isApart = true
		}
	}
	return isApart
}
