package doctor

import (
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/lib/pattern"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// An inventory holds what is known about the nodes of a cluster and their programs. A daemon knows the running nodes,
// whereas "supvisors check" knows only the local one.
type inventory struct {
	nodes []inventoryNode
	// isOpen is true if further nodes may be discovered.
	isOpen bool
	// view is nil outside a daemon.
	view *cluster.View
}

type inventoryNode struct {
	cluster.Identity
	isLocal bool
	// isKnown is false if the node may have any program and any stereotype.
	isKnown bool
}

func inventoryOfView(v *cluster.View) inventory {
	inv := inventory{isOpen: !v.MembersKnown, view: v}
	for _, i := range v.Instances {
		if IsMember(i) {
			isRunning := i.State == cluster.InstanceRunning
			inv.nodes = append(inv.nodes, inventoryNode{Identity: i.Identity, isLocal: i == v.Self, isKnown: isRunning})
		}
	}
	return inv
}

func inventoryOfOptions(options cluster.Config) inventory {
	inv := inventory{isOpen: options.Discovery}
	for _, id := range options.Instances {
		isLocal := id.Identifier == options.Self
		inv.nodes = append(inv.nodes, inventoryNode{Identity: id, isLocal: isLocal, isKnown: isLocal})
	}
	return inv
}

// isComplete reports whether the programs of all present members are known.
func (inv inventory) isComplete() bool {
	if inv.view != nil {
		return areAllMembersRunning(inv.view)
	}
	return len(inv.nodes) == 1 && !inv.isOpen
}

// processesOf returns the processes that the view has in a group, without replicas.
func (inv inventory) processesOf(group string) (names []string) {
	if inv.view == nil || inv.view.Application(group) == nil {
		return nil
	}
	for _, p := range inv.view.Application(group).Processes {
		if !p.IsReplica {
			names = append(names, p.Namespec.Process)
		}
	}
	return names
}

// mayHave reports whether a node may have a process. A process that the view lacks is only in the local files.
func (inv inventory) mayHave(n inventoryNode, name process.Namespec) bool {
	if !n.isKnown || inv.view == nil {
		return true
	}
	if p := inv.view.Process(name); p != nil {
		return p.At(n.Identifier) != nil
	}
	return n.isLocal
}

func (n inventoryNode) isCalled(name string) bool { return name == n.Nick || name == n.Identifier }

// mayBeStereotype reports whether a name in an identifiers rule may be a stereotype, because no known node has that
// name.
func (inv inventory) mayBeStereotype(name string) bool {
	return !slices.ContainsFunc(inv.nodes, func(n inventoryNode) bool { return n.isCalled(name) })
}

// findMeantNode returns the nick or the stereotype of which name is a misspelling, or "". The check needs the list of
// all nodes, so it works only in a daemon. A name that differs only in its trailing number is not a misspelling,
// because it may refer to a node that will be added later.
func (inv inventory) findMeantNode(name string) string {
	if inv.view == nil || inv.isOpen || !inv.isComplete() || !inv.mayBeStereotype(name) {
		return ""
	}
	var known []string
	for _, n := range inv.nodes {
		known = append(append(known, n.Nick), n.Stereotypes...)
	}
	slices.Sort(known)
	meant := pattern.Nearest(name, slices.Compact(known))
	const digits = "0123456789"
	if strings.TrimRight(meant, digits) == strings.TrimRight(name, digits) {
		return ""
	}
	return meant
}

// mayAllow reports whether an identifiers rule may allow a node.
func (inv inventory) mayAllow(ids rules.Identifiers, n inventoryNode) bool {
	return ids.All || slices.ContainsFunc(ids.Names, func(name string) bool {
		if n.isCalled(name) || slices.Contains(n.Stereotypes, name) {
			return true
		}
		return !n.isKnown && inv.mayBeStereotype(name)
	})
}

// allowedNodes returns the nodes that an identifiers rule may allow.
func (inv inventory) allowedNodes(ids rules.Identifiers) []inventoryNode {
	return slices.DeleteFunc(slices.Clone(inv.nodes), func(n inventoryNode) bool { return !inv.mayAllow(ids, n) })
}

// mayAllowNewcomer reports whether an identifiers rule may be meant for a node that has not been discovered yet.
func (inv inventory) mayAllowNewcomer(ids rules.Identifiers) bool {
	return inv.isOpen && (ids.All || slices.ContainsFunc(ids.Names, inv.mayBeStereotype))
}
