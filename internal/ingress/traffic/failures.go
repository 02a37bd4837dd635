package traffic

import "time"

// Failures count as lasting if the failure rate reaches failingShare in each of failingPeriods consecutive periods,
// with at least minFailures failures in total. They end when the rate over two periods is below half of failingShare.
const (
	failingShare   = 0.05
	failingPeriods = 4
	minFailures    = 5
)

// periodLengths has a length for busy programs, and one for programs with few requests.
var periodLengths = [...]time.Duration{10 * time.Second, time.Minute}

// Failures describes the lasting failures of the requests that enter at this node.
type Failures struct {
	Since time.Time
	// Tally covers the time since then, but at most five minutes.
	Tally
}

// A failureDetector distinguishes lasting failures from a burst, such as a rejected deploy causes.
type failureDetector struct {
	responses series
	// since is when the lasting failures began, or zero if there are none. period is the length of the periods that
	// were used to detect them.
	since  time.Time
	period time.Duration
}

func (d *failureDetector) add(now time.Time, t Tally) {
	d.forgetEnded(now)
	d.responses.add(now, t)
	for _, period := range periodLengths {
		if t.Failed > 0 && d.since.IsZero() && d.failsInEachPeriod(now, period) {
			d.since = d.findFirstFailure(now.Add(-failingPeriods * period))
			d.period = period
		}
	}
}

func (d *failureDetector) failsInEachPeriod(end time.Time, period time.Duration) bool {
	var total Tally
	for range failingPeriods {
		t := d.responses.sum(end.Add(-period), end)
		if t.Share() < failingShare {
			return false
		}
		total.Add(t)
		end = end.Add(-period)
	}
	return total.Failed >= minFailures
}

func (d *failureDetector) findFirstFailure(after time.Time) time.Time {
	for _, s := range d.responses {
		if s.Failed > 0 && s.at.After(after) {
			return s.at
		}
	}
	return after
}

// forgetEnded drops the samples too, because a longer period would detect the same failures again.
func (d *failureDetector) forgetEnded(now time.Time) {
	if !d.since.IsZero() && d.responses.sum(now.Add(-2*d.period), now).Share() < failingShare/2 {
		*d = failureDetector{}
	}
}

func (d *failureDetector) describe(now time.Time) (f Failures, isLasting bool) {
	d.forgetEnded(now)
	if d.since.IsZero() {
		return Failures{}, false
	}
	length := min(now.Sub(d.since)+time.Second, recentPeriod)
	return Failures{Since: d.since, Tally: d.responses.sum(now.Add(-length), now)}, true
}
