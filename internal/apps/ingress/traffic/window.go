package traffic

import (
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/apps/ingress/route"
)

const (
	// recentPeriod is how far a Summary and the old share look back.
	recentPeriod = 5 * time.Minute
	slotLength   = 10 * time.Second
	// reportedPaths limits the failing paths that a node reports for a program.
	reportedPaths = 10
)

// A Summary describes the recent requests to a program.
type Summary struct {
	Counts route.ProgramCounts `json:"counts"`
	// Period is the time that Counts covers. It is below five minutes if the program or the daemon is younger.
	Period time.Duration `json:"period"`
	// Paths has the most frequent failures of the Period. Add ignores it.
	Paths []route.FailedPath `json:"paths,omitempty"`
}

// Add adds the summary of another node to s.
func (s *Summary) Add(other Summary) {
	s.Counts.Add(other.Counts)
	s.Period = max(s.Period, other.Period)
}

// Tally counts the responses. Those with a status of 500 or more have failed, as have abandoned requests.
func (s Summary) Tally() Tally { return tallyResponses(s.Counts) }

func tallyResponses(c route.ProgramCounts) Tally {
	t := Tally{Failed: c.Classes[len(c.Classes)-1]}
	for _, n := range c.Classes {
		t.Requests += n
	}
	return t
}

// tallySlow counts the requests that took about route.AbandonedAfter or longer. Tally.Failed is the number of abandoned
// requests.
func tallySlow(c route.ProgramCounts) Tally {
	t := Tally{Failed: c.Abandoned}
	first, _ := slices.BinarySearch(route.DurationBounds[:], route.AbandonedAfter)
	for _, n := range c.Durations[first:] {
		t.Requests += n
	}
	return t
}

// Latency estimates the time within which the given fraction of the responses began. Like Prometheus, it interpolates
// within a bucket, and never exceeds the last bound. It returns 0 without requests.
func (s Summary) Latency(fraction float64) time.Duration {
	rank := fraction * float64(s.Tally().Requests)
	if rank == 0 {
		return 0
	}
	var lower time.Duration
	for i, upper := range route.DurationBounds {
		count := float64(s.Counts.Durations[i])
		if rank <= count {
			return lower + time.Duration(float64(upper-lower)*rank/count)
		}
		rank -= count
		lower = upper
	}
	return lower
}

// A window has the counts of the recentPeriod, the oldest first.
type window []slot

type slot struct {
	start  time.Time
	counts route.ProgramCounts
	paths  route.FailedPaths
}

func (s slot) hasExpired(now time.Time) bool { return now.Sub(s.start) > recentPeriod }

// advance drops the expired slots, and returns the current one.
func (w *window) advance(now time.Time) *slot {
	slots := slices.DeleteFunc(*w, func(s slot) bool { return s.hasExpired(now) })
	if len(slots) == 0 || now.Sub(slots[len(slots)-1].start) >= slotLength {
		slots = append(slots, slot{start: now})
	}
	*w = slots
	return &slots[len(slots)-1]
}

func (w window) sum(now time.Time) (total route.ProgramCounts) {
	for _, s := range w {
		if !s.hasExpired(now) {
			total.Add(s.counts)
		}
	}
	return total
}

// findFailingPaths returns the most frequent failures in the slots that end after since.
func (w window) findFailingPaths(since, now time.Time) []route.FailedPath {
	var paths []route.FailedPath
	for _, s := range w {
		if !s.hasExpired(now) && s.start.Add(slotLength).After(since) {
			paths = append(paths, s.paths...)
		}
	}
	return route.MostFrequent(paths, reportedPaths)
}
