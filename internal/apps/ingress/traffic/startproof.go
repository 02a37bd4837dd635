package traffic

import (
	"time"

	"github.com/supvisors/supvisors/internal/apps/ingress/route"
)

// A replica has worked if its program has served well with it for provingTime, and for provingRequests.
const (
	provingTime     = time.Minute
	provingRequests = 5
)

// A startProof remembers the start of the latest replica that has worked, across deploys and restarts. A process gets
// its secrets when it starts, so each older secret has worked too.
type startProof struct {
	goodStart time.Time
	// start is the Unix time at which the newest healthy replica has started. Visitors do not reach an unhealthy one.
	start float64
	// spell covers the requests since that replica became the newest.
	spell GoodSpell
	since time.Time
}

func (p *startProof) setReplicas(running []route.Replica) {
	var start float64
	for _, r := range running {
		if r.IsHealthy {
			start = max(start, r.Start)
		}
	}
	if start != p.start {
		*p = startProof{goodStart: p.goodStart, start: start, since: time.Now()}
	}
}

func (p *startProof) add(now time.Time, t Tally) {
	p.spell.add(now, t)
	hasWorked := p.start != 0 && p.spell.Requests >= provingRequests && p.spell.Last.Sub(p.since) > provingTime
	if start := time.UnixMicro(int64(p.start * 1e6)); hasWorked && start.After(p.goodStart) {
		p.goodStart = start
	}
}
