package leases

import (
	"time"

	"github.com/supvisors/supvisors/internal/cluster/lease"
	"github.com/supvisors/supvisors/internal/supervisor/child"
)

// lastOwner returns the owner before the lease with the given token, or before the next lease if token is 0.
func (p *Part) lastOwner(name string, token int64) child.LastOwner {
	histories := p.histories.get()
	if v := p.view.Load(); v != nil { // Prefer the view, because the store is updated only at the end of a step.
		histories = v.Histories
	}
	tenure := histories[name].Predecessor(token)
	return child.LastOwner{Node: tenure.Node, Token: tenure.Token}
}

// needsTakeoverCheck reports whether the node must not ask for the lease until the takeover_check of the process has
// passed. A check that has passed stops counting when another lease is granted, because the data may have changed.
func (p *Part) needsTakeoverCheck(name string, c *claim) bool {
	if c.Spec.TakeoverCheck == "" || c.folder != "" || c.PID != 0 {
		return false
	}
	return c.CheckedAfter == nil || c.CheckedAfter.Token != p.lastOwner(name, 0).Token
}

// isFree reports whether this node may request the lease of a process. If so, the previous owner has stopped
// the process.
func isFree(v *lease.View, name string, now time.Duration) bool {
	owner := v.Owners[name]
	return v.Majority && v.Joined && v.GrantsAt == 0 && (owner.Node == "" || !owner.Mine && owner.Free <= now)
}
