package cluster

import (
	"cmp"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/process"
)

// This file handles forced states. A node can override the displayed state of a process, for example with FATAL if no
// node can run it.

// mergeForced returns a copy of list in which f replaces any entry for the same process. If f has the state
// UNKNOWN, the entry is only removed.
func mergeForced(list []Forced, f Forced) []Forced {
	list = slices.DeleteFunc(slices.Clone(list), func(g Forced) bool { return g.Namespec == f.Namespec })
	if f.State == process.Unknown {
		return list
	}
	return append(list, f)
}

// findForced returns the newest state that any connected node has forced on a process, or nil.
func (c *Core) findForced(p *proc) *Forced {
	var found *Forced
	for _, n := range c.nodes {
		for i := range n.forced {
			if f := &n.forced[i]; f.Namespec == p.ns && (found == nil || f.Since > found.Since) {
				found = f
			}
		}
	}
	if found == nil {
		return nil
	}
	f := *found
	return &f
}

// forceState overrides the displayed state of a process until its real state changes. The reason consists of
// Supvisors' message, optionally followed by "; " and further details.
func (c *Core) forceState(p *proc, state process.State, reason string) {
	f := Forced{Namespec: p.ns, State: state, Since: c.wallNow()}
	f.Reason, f.Detail, _ = strings.Cut(reason, "; ")
	c.self.forced = mergeForced(c.self.forced, f)
	c.share(Delta{Forced: &f})
	p.updatedAt = c.now
	c.log(Info, "process %s is %s (real: %s): %s", p.ns, state, p.state, cmp.Or(f.Reason, f.Detail))
	c.refreshProcess(p)
}

// clearForcedState removes the state that the local node forced on a process, if any.
func (c *Core) clearForcedState(p *proc) {
	if !slices.ContainsFunc(c.self.forced, func(f Forced) bool { return f.Namespec == p.ns }) {
		return
	}
	f := Forced{Namespec: p.ns, State: process.Unknown}
	c.self.forced = mergeForced(c.self.forced, f)
	c.share(Delta{Forced: &f})
	c.refreshProcess(p)
}

// refreshForced refreshes the affected processes after a node's list of forced states was replaced.
func (c *Core) refreshForced(n *node) {
	for _, app := range c.apps {
		for _, p := range app.procs {
			if p.forced != nil || slices.ContainsFunc(n.forced, func(f Forced) bool { return f.Namespec == p.ns }) {
				c.refreshProcess(p)
			}
		}
	}
}
