package leases

import (
	"time"

	"github.com/supvisors/supvisors/internal/supervisor/child"
)

// rejoinLeases is the number of leases for which a start waits to hear the other nodes after a partition.
const rejoinLeases = 2

// checkRejoined holds back a start that was waiting in a part without a majority, because a user may have stopped the
// process in the other part. The lease comes back before that news does. The result is false if the start may go on.
func (p *Part) checkRejoined(c *claim, now time.Duration) (g child.Grant, isHeldBack bool) {
	if c.cutOffUntil == 0 || c.PID != 0 || c.Due != 0 || c.seized {
		return g, false
	}
	shown := p.base.Cluster.View().Process(c.Spec.Namespec())
	if shown != nil && shown.StoppedByUser {
		g.Refusal = "a user has stopped it while this node was cut off"
		return g, true
	}
	voters := p.Voters()
	hearsMajority := spareVoters(len(voters), len(p.absentVoters(voters))) >= 0
	if c.folder == "" || hearsMajority || now-c.cutOffUntil >= rejoinLeases*p.lease {
		return g, false
	}
	g.Missing = "news from the other nodes"
	return g, true
}
