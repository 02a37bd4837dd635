package traffic

import "time"

// reportLag is how long after the end of a version its responses may still be reported.
const reportLag = 2 * time.Second

// A GoodSpell describes the requests that a version has served from its deploy until it began to fail.
type GoodSpell struct {
	Requests uint64
	Last     time.Time
	// total includes the requests after the spell.
	total Tally
}

func (g *GoodSpell) add(now time.Time, t Tally) {
	g.total.Add(t)
	if t.Requests > 0 && t.Failed == 0 && g.total.Share() < failingShare/2 {
		g.Requests, g.Last = g.total.Requests, now
	}
}

// soleVersion returns the version that has given all responses which are reported now, or nil if there are several.
func (p *program) soleVersion(now time.Time) (sole *version) {
	for _, v := range p.versions {
		if v.ended.IsZero() || now.Sub(v.ended) < reportLag {
			if sole != nil {
				return nil
			}
			sole = v
		}
	}
	return sole
}

// goodSpell returns the best evidence that the version in use has worked.
func (p *program) goodSpell(now time.Time) GoodSpell {
	switch v := p.soleVersion(now); {
	case v == nil:
		return GoodSpell{}
	case v.goodLocal.Requests > v.goodEntered.Requests:
		return v.goodLocal
	default:
		return v.goodEntered
	}
}
