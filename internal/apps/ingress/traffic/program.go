package traffic

import (
	"maps"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/apps/ingress/route"
)

// maxEndedVersions limits the versions of a program that are remembered although they no longer serve.
const maxEndedVersions = 2

// A program counts the requests that entered the cluster at this node. Its versions field counts the requests that
// local replicas received.
type program struct {
	created   time.Time
	isServing bool
	total     route.ProgramCounts
	recent    window
	history   history
	// unavailable has the 503s of the ingress itself.
	unavailable series
	// regressed has route.ProgramCounts.Regressed as its failures.
	regressed series
	failures  failureDetector
	versions  []*version
	proof     startProof
	// newest is the highest version among the replicas that served most recently. rolledBack is the time at which
	// newest last decreased and the failures were reset, or zero.
	newest     int
	rolledBack time.Time
}

type version struct {
	number int
	// ended is zero while the version has a RUNNING replica on some node.
	ended    time.Time
	requests series
	// waits is like requests, but also counts a request as failed if its client left early.
	waits series
	// doubtful has Served plus Doubtful of route.ReplicaCounts as its requests, and Doubtful alone as its failures.
	doubtful    series
	lastTimeout time.Time
	replicas    map[string]route.ReplicaCounts
	// paths covers the same requests as replicas.
	paths route.FailedPaths
	// goodLocal covers the local replicas, and goodEntered the requests that entered at this node, which may have none.
	goodLocal, goodEntered GoodSpell
	// streak covers the requests that entered at this node while no other version served.
	streak failureStreak
	// failingSince is a copy of the program's failureDetector.since, taken when this version last served alone.
	failingSince time.Time
}

// findVersion returns nil if p is nil, or has no such version.
func (p *program) findVersion(number int) *version {
	if p == nil {
		return nil
	}
	if i := slices.IndexFunc(p.versions, func(v *version) bool { return v.number == number }); i >= 0 {
		return p.versions[i]
	}
	return nil
}

// setReplicas notes which versions serve.
func (p *program) setReplicas(running []route.Replica) {
	p.isServing = len(running) > 0
	p.proof.setReplicas(running)
	serves := map[int]bool{}
	for _, r := range running {
		serves[r.Version] = true
		if p.findVersion(r.Version) == nil {
			p.versions = append(p.versions, &version{number: r.Version, replicas: map[string]route.ReplicaCounts{}})
		}
	}
	for _, v := range p.versions {
		switch {
		case serves[v.number] && !v.ended.IsZero():
			v.ended, v.streak, v.paths = time.Time{}, failureStreak{}, nil
			clear(v.replicas) // A version that is deployed again gets a new verdict.
		case !serves[v.number] && v.ended.IsZero():
			v.ended = time.Now()
		}
	}
	// The serving versions come first, followed by those that have ended longest ago.
	slices.SortStableFunc(p.versions, func(a, b *version) int { return a.ended.Compare(b.ended) })
	p.versions = slices.Delete(p.versions, len(serves), max(len(serves), len(p.versions)-maxEndedVersions))
	if p.isServing {
		p.setNewest(slices.Max(slices.Collect(maps.Keys(serves))))
	}
}

// setNewest records the highest version that serves. After a rollback, it resets the program's failures, unless they
// began before the restored version was replaced.
func (p *program) setNewest(number int) {
	isRollback := number < p.newest
	p.newest = number
	isInherited := !p.failures.since.IsZero() && p.failures.since.Equal(p.findVersion(number).failingSince)
	if isRollback && !isInherited {
		p.failures = failureDetector{}
		p.rolledBack = time.Now()
	}
}

func (p *program) add(now time.Time, c route.ProgramCounts) {
	p.total.Add(c)
	p.recent.advance(now).counts.Add(c)
	p.history.add(now.Sub(p.created), c)
	p.unavailable.add(now, Tally{Requests: c.Unavailable, Failed: c.Unavailable})
	if p.isServing { // Otherwise a user has stopped the program, or its replicas have a problem of their own.
		if estimateBeginning(now, c).Sub(p.rolledBack) >= reportLag {
			p.failures.add(now, c)
		}
		p.regressed.add(now, Tally{Failed: c.Regressed})
		p.proof.add(now, tallyResponses(c))
		if v := p.soleVersion(now); v != nil {
			v.goodEntered.add(now, tallyResponses(c))
			p.addToStreak(now, v, c)
			v.failingSince = p.failures.since
		}
	}
}

// estimateBeginning returns the average time at which the requests of a report began.
func estimateBeginning(now time.Time, c route.ProgramCounts) time.Time {
	return now.Add(-c.DurationSum / time.Duration(max(tallyResponses(c).Requests, 1)))
}

func (p *program) haveFailuresEndedWithVersion(now time.Time) bool {
	return slices.ContainsFunc(p.versions, func(v *version) bool {
		return !v.ended.IsZero() && p.failures.responses.sum(v.ended.Add(reportLag), now).Failed == 0
	})
}

func (p *program) clearOpen() {
	for _, v := range p.versions {
		for name, c := range v.replicas {
			c.Open, c.OldestOpen = 0, 0
			v.replicas[name] = c
		}
	}
}

func (v *version) add(now time.Time, c route.ReplicaCounts) {
	v.requests.add(now, Tally{Requests: c.Requests, Failed: c.Failed})
	v.waits.add(now, Tally{Requests: c.Requests + c.LeftEarly, Failed: c.Failed + c.LeftEarly})
	v.doubtful.add(now, Tally{Requests: c.Served + c.Doubtful, Failed: c.Doubtful})
	if c.Timeouts > 0 {
		v.lastTimeout = now
	}
	v.goodLocal.add(now, Tally{Requests: c.Served + c.Failed, Failed: c.Failed})
	c.Add(v.replicas[c.Replica])
	v.replicas[c.Replica] = c
}
