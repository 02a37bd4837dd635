package traffic

import (
	"slices"
	"time"
)

// maxSamples limits a series to half an hour of steady traffic.
const maxSamples = 1800

// A Tally counts requests, and those of them that have failed.
type Tally struct {
	Requests uint64 `json:"requests"`
	Failed   uint64 `json:"failed"`
}

// Add adds the numbers of other to t.
func (t *Tally) Add(other Tally) {
	t.Requests += other.Requests
	t.Failed += other.Failed
}

// Share returns the failed fraction of the requests, or 0 if there are none.
func (t Tally) Share() float64 {
	if t.Requests == 0 {
		return 0
	}
	return min(1, float64(t.Failed)/float64(t.Requests)) // A response can break long after it was counted.
}

func (t Tally) successes() uint64 { return t.Requests - min(t.Failed, t.Requests) }

// A series has a sample for each second with requests, the oldest first.
type series []sample

type sample struct {
	at time.Time
	Tally
}

func (s *series) add(now time.Time, t Tally) {
	switch {
	case t == Tally{}:
	case now.Sub(s.lastTime()) < time.Second:
		(*s)[len(*s)-1].Add(t)
	default:
		*s = append((*s)[max(0, len(*s)+1-maxSamples):], sample{at: now, Tally: t})
	}
}

// lastTime returns the zero time for an empty series.
func (s series) lastTime() time.Time {
	if len(s) == 0 {
		return time.Time{}
	}
	return s[len(s)-1].at
}

// sum adds up the samples after from, up to and including to.
func (s series) sum(from, to time.Time) (total Tally) {
	for _, one := range slices.Backward(s) {
		if !one.at.After(from) {
			break
		}
		if !one.at.After(to) {
			total.Add(one.Tally)
		}
	}
	return total
}

// latest adds up the newest samples after from, until they have the given number of requests.
func (s series) latest(from time.Time, requests uint64) (total Tally) {
	for _, one := range slices.Backward(s) {
		if !one.at.After(from) || total.Requests >= requests {
			break
		}
		total.Add(one.Tally)
	}
	return total
}
