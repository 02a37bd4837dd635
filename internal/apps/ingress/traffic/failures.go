package traffic

import (
	"net/http"
	"time"

	"github.com/supvisors/supvisors/internal/apps/ingress/route"
)

// Failures count as lasting if the failure rate reaches failingShare in each of failingPeriods consecutive periods,
// with at least minFailures failures in total. They end when the rate over two periods is below half of failingShare.
const (
	failingShare   = 0.05
	failingPeriods = 4
	minFailures    = 5
)

// manyRequests is the number of requests from which their lasting failure rate needs no confirmation.
const manyRequests = 20

// hangingShare is the fraction of all requests that may be abandoned without indicating a hang. Visitors also abandon
// requests by closing a tab during a long poll.
const hangingShare = 0.25

// periodLengths has a length for busy programs, and one for programs with few requests.
var periodLengths = [...]time.Duration{10 * time.Second, time.Minute}

// Failures describes the lasting failures of the requests that enter at this node.
type Failures struct {
	Since time.Time
	Good  GoodSpell
	// GoodStart is the start of the latest replica that has served well, with any version, or zero.
	GoodStart time.Time
	// Tally covers the time since then, but at most five minutes unless all requests have failed.
	Tally
	// Abandoned counts the failed requests whose visitors gave up.
	Abandoned uint64
	// Paths has the most frequent failures.
	Paths []route.FailedPath
	// IsWidespread is true if a large share of many requests keeps failing. Other failures may be those of a scanner.
	IsWidespread bool
	// HasEndedWithVersion is true if no request has failed since a version stopped serving.
	HasEndedWithVersion bool
	// regressed counts the failed requests that have succeeded before, and lastRegressed is the time of the last one.
	regressed     uint64
	lastRegressed time.Time
}

// HasRegressed reports whether requests fail that have succeeded before. A GET for workingPath has just succeeded, so
// its failures do not count if they have ended within one period.
func (f Failures) HasRegressed(workingPath string) bool {
	count, isBrief := f.regressed, f.lastRegressed.Sub(f.Since) < periodLengths[0]
	for _, p := range f.Paths {
		if isBrief && p.Method == http.MethodGet && p.Path == route.CleanPath(workingPath) {
			count -= min(count, p.Count)
		}
	}
	return count >= minStreak
}

// A failureDetector distinguishes lasting failures from a burst, such as a rejected deploy causes.
type failureDetector struct {
	responses series
	// errors is like responses, but does not count abandoned requests as failed.
	errors series
	// slow has the results of tallySlow, and open is the latest route.ProgramCounts.Open.
	slow series
	open int
	// since is when the lasting failures began, or zero if there are none. period is the length of the periods that
	// were used to detect them.
	since  time.Time
	period time.Duration
	// isWidespread stays true until the failures end, so that a problem does not open and close in turn.
	isWidespread bool
}

func (d *failureDetector) add(now time.Time, c route.ProgramCounts) {
	t := tallyResponses(c)
	d.forgetEnded(now)
	d.responses.add(now, t)
	d.errors.add(now, Tally{Requests: t.Requests, Failed: t.Failed - min(c.Abandoned, t.Failed)})
	d.slow.add(now, tallySlow(c))
	if c.Abandoned > 0 {
		d.open = c.Open
	}
	for _, period := range periodLengths {
		if t.Failed > 0 && d.since.IsZero() && d.failsInEachPeriod(now, period) {
			d.since = findFirstFailure(d.chooseSeries(now, period), now.Add(-failingPeriods*period))
			d.period = period
		}
	}
}

// isHanging distinguishes a program that hangs from long polling, where visitors abandon requests by closing a tab. Most
// long polls are answered in the end, or are still open.
func (d *failureDetector) isHanging(now time.Time, period time.Duration) bool {
	from := now.Add(-failingPeriods * period)
	slow := d.slow.sum(from, now)
	ordinary := max(hangingShare*float64(d.responses.sum(from, now).Requests), float64(d.open))
	if !d.since.IsZero() {
		ordinary /= 2 // A problem near the limit must not open and close in turn.
	}
	return slow.Failed > slow.successes() && float64(slow.Failed) > ordinary
}

// chooseSeries returns the requests to judge. The abandoned ones count as failed only if the program hangs.
func (d *failureDetector) chooseSeries(now time.Time, period time.Duration) series {
	if d.isHanging(now, period) {
		return d.responses
	}
	return d.errors
}

func (d *failureDetector) failsInEachPeriod(end time.Time, period time.Duration) bool {
	var total Tally
	requests := d.chooseSeries(end, period)
	for range failingPeriods {
		t := requests.sum(end.Add(-period), end)
		if t.Share() < failingShare {
			return false
		}
		total.Add(t)
		end = end.Add(-period)
	}
	return total.Failed >= minFailures
}

func findFirstFailure(requests series, after time.Time) time.Time {
	for _, s := range requests {
		if s.Failed > 0 && s.at.After(after) {
			return s.at
		}
	}
	return after
}

// forgetEnded drops the samples too, because a longer period would detect the same failures again.
func (d *failureDetector) forgetEnded(now time.Time) {
	if !d.since.IsZero() && d.chooseSeries(now, d.period).sum(now.Add(-2*d.period), now).Share() < failingShare/2 {
		*d = failureDetector{}
	}
}

func (d *failureDetector) describe(now time.Time) (f Failures, isLasting bool) {
	d.forgetEnded(now)
	if d.since.IsZero() {
		return Failures{}, false
	}
	from := now.Add(-min(now.Sub(d.since)+time.Second, recentPeriod))
	f = Failures{Since: d.since, Tally: d.responses.sum(from, now), Abandoned: d.slow.sum(from, now).Failed}
	d.isWidespread = d.isWidespread || f.Requests >= manyRequests
	f.IsWidespread = d.isWidespread
	return f, true
}
