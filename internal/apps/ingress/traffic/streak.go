package traffic

import (
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/apps/ingress/route"
)

// A streak counts as lasting once it has minStreak failures, and began minStreakAge ago. It ends with a success, or
// after streakMemory without a request.
const (
	minStreak    = 3
	minStreakAge = 40 * time.Second
	streakMemory = time.Hour
)

// A failureStreak counts the requests since the last success. It finds the outage of a site that has too few visitors
// to fill the periods of a failureDetector.
type failureStreak struct {
	first, last       time.Time
	failed, abandoned uint64
}

func (s *failureStreak) add(now time.Time, c route.ProgramCounts) {
	t := tallyResponses(c)
	if t.successes() > 0 {
		*s = failureStreak{}
		return
	}
	if now.Sub(s.last) > streakMemory {
		*s = failureStreak{first: now}
	}
	s.last = now
	s.failed += t.Failed
	s.abandoned += c.Abandoned
}

// describeStreak returns the streak of the version in use.
func (p *program) describeStreak(now time.Time) (f Failures, isLasting bool) {
	v := p.soleVersion(now)
	if v == nil {
		return Failures{}, false
	}
	s := v.streak
	counted := s.failed
	longPolls := p.failures.slow.sum(now.Add(-streakMemory), now).successes() + uint64(p.failures.open)
	if s.abandoned <= longPolls { // The visitors may only have closed their tabs.
		counted -= s.abandoned
	}
	f = Failures{Since: s.first, Tally: Tally{Requests: s.failed, Failed: s.failed}, Abandoned: s.abandoned}
	return f, counted >= minStreak && now.Sub(s.first) >= minStreakAge && now.Sub(s.last) <= streakMemory
}

// addToStreak adds counts to the streak of v. It skips the failures of requests that began while another version still
// served, because requests that hang can outlast their version by minutes.
func (p *program) addToStreak(now time.Time, v *version, c route.ProgramCounts) {
	t := tallyResponses(c)
	began := estimateBeginning(now, c)
	servedThen := func(other *version) bool { return other != v && began.Sub(other.ended) < reportLag }
	if t.successes() > 0 || !slices.ContainsFunc(p.versions, servedThen) {
		v.streak.add(now, c)
	}
}
