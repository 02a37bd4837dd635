package traffic

import (
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/ingress/route"
)

const (
	// recentPeriod is how far a Summary and the old share look back.
	recentPeriod = 5 * time.Minute
	slotLength   = 10 * time.Second
)

// A Summary describes the recent requests to a program.
type Summary struct {
	Counts route.ProgramCounts `json:"counts"`
	// Period is the time that Counts covers. It is below five minutes if the program or the daemon is younger.
	Period time.Duration `json:"period"`
}

// Add adds the summary of another node to s.
func (s *Summary) Add(other Summary) {
	s.Counts.Add(other.Counts)
	s.Period = max(s.Period, other.Period)
}

// Tally counts the responses. Those with a status of 500 or more have failed.
func (s Summary) Tally() Tally { return tallyResponses(s.Counts) }

func tallyResponses(c route.ProgramCounts) Tally {
	t := Tally{Failed: c.Classes[len(c.Classes)-1]}
	for _, n := range c.Classes {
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
}

func (s slot) hasExpired(now time.Time) bool { return now.Sub(s.start) > recentPeriod }

func (w *window) add(now time.Time, c route.ProgramCounts) {
	slots := slices.DeleteFunc(*w, func(s slot) bool { return s.hasExpired(now) })
	if len(slots) == 0 || now.Sub(slots[len(slots)-1].start) >= slotLength {
		slots = append(slots, slot{start: now})
	}
	slots[len(slots)-1].counts.Add(c)
	*w = slots
}

func (w window) sum(now time.Time) (total route.ProgramCounts) {
	for _, s := range w {
		if !s.hasExpired(now) {
			total.Add(s.counts)
		}
	}
	return total
}
