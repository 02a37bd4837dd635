package lease

import (
	"maps"
	"time"
)

// View is what a node knows at one moment. It never changes.
type View struct {
	Majority bool          // the node hears a leader
	Led      time.Duration // when it last did
	Leads    bool
	Joined   bool          // it has the ledger of its group
	Opens    time.Duration // when the group will grant leases; 0 if it does
	Owners   map[string]Owner
	Held     map[string]Held

	Voters   []string // the voters in force; nil if they are not known
	Obstacle Obstacle // why a node without a majority founds no group

	Histories Histories // all that this node knows
	Committed Histories // the part of Histories that a majority has
}

// Owner is a record with the times of this node.
type Owner struct {
	Record
	Mine  bool          // this start of the daemon has it
	Until time.Duration // when the lease ends at the latest, if it is not renewed
	Free  time.Duration // when another node may ask for it
}

// View returns the present state.
func (c *Core) View() *View {
	v := &View{Majority: c.hasMajority(), Led: c.led, Held: maps.Clone(c.held), Owners: map[string]Owner{}}
	v.Histories = c.histories
	v.Voters = c.sought
	v.Obstacle = c.obstacle
	g := c.group
	if g == nil || g.since == nil {
		return v
	}
	v.Committed = g.Histories
	v.Leads = g.leads()
	v.Joined = true
	if g.Wait > 0 {
		v.Opens = over(*g.since, g.Wait)
	}
	if v.Majority || v.Voters == nil {
		v.Voters = g.voters()
		v.Obstacle = NoObstacle
	}
	asked := map[uint64]time.Duration{} // the last request of each boot, which may not be committed here yet
	for id, at := range g.arrived {
		asked[id.boot] = max(asked[id.boot], at)
	}
	for name, r := range g.Records {
		v.Owners[name] = Owner{
			Record: r,
			Mine:   r.Boot == c.boot,
			Until:  max(g.seen[name].at, asked[r.Boot]) + r.Lease,
			Free:   over(g.seen[name].at, r.Lease),
		}
	}
	return v
}
