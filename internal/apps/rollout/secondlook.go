package rollout

import (
	"fmt"
	"time"
)

const (
	// A second look begins secondLookDelay after a sign, so that it misses the rest of a brief outage.
	secondLookDelay = 5 * time.Second
	// Failures count as stopped once none has occurred for minQuietTime, or for quietGaps times the mean interval
	// between them, whichever is longer.
	minQuietTime = 10 * time.Second
	quietGaps    = 4
	// maxSecondLook limits the wait for further failures.
	maxSecondLook = 2 * time.Minute
)

// A secondLook is an extra observation period that tests whether the signs of a bad version recur. The zero value means
// that there has been no sign.
type secondLook struct {
	// suspected has the signs, and suspicion describes them.
	suspected signs
	suspicion string
	begins    time.Time
	hasBegun  bool
	// hasPassed is true if the look has passed while the soak continues. All failures since the look began still count
	// until the soak ends.
	hasPassed bool
}

func (l secondLook) exists() bool { return l.suspected != 0 }

// timeLeft returns how long the look still waits for failures. t has the requests since the look began. A kind of
// failure needs no wait once it has come often enough for a verdict.
func (l secondLook) timeLeft(now time.Time, t RequestTally, paces failurePaces) (left time.Duration) {
	if t.needsMoreFailures() {
		left = paces.failed.untilQuiet(now)
	}
	if t.onAllNodes().needsMoreFailures() {
		left = max(left, paces.failedOnAllNodes.untilQuiet(now))
	}
	if l.suspected&stoppedServing != 0 && t.Served+t.Doubtful < hopelessFailures {
		left = max(left, paces.doubtful.untilQuiet(now))
	}
	if !t.hasResponse() && t.LeftEarly < severalRequests {
		left = max(left, paces.leftEarly.untilQuiet(now))
	}
	return min(left, maxSecondLook-now.Sub(l.begins))
}

// needsMoreFailures reports whether too few requests have failed to decide a second look.
func (t RequestTally) needsMoreFailures() bool {
	failed, ended := t.countFailures(t.countsAbandoned(true))
	mayBeHopeless := failed >= ended && failed < hopelessFailures && t.OldHasSuccesses
	return t.Failed < minFailures || mayBeHopeless
}

// warn describes a look that has not confirmed its signs. t has the requests since the look began.
func (l secondLook) warn(t RequestTally) string {
	result := "this did not happen again in a second look"
	if t.Failed > 0 {
		result = fmt.Sprintf("%d of %d failed in a second look, which does not prove the version worse", t.Failed, t.Ended)
	}
	return "warning: " + l.suspicion + "; " + result + t.describePaths()
}

// failurePaces measures the frequency of each kind of request that can indicate a bad version. It includes the requests
// from before a second look, because they show how long to wait for the next failure.
type failurePaces struct{ failed, failedOnAllNodes, doubtful, leftEarly failurePace }

// add records the requests that have ended since the previous call.
func (p *failurePaces) add(now time.Time, t RequestTally) {
	p.failed.add(now, t.Failed)
	p.failedOnAllNodes.add(now, t.onAllNodes().Failed)
	p.doubtful.add(now, t.Doubtful)
	p.leftEarly.add(now, t.LeftEarly)
}

// A failurePace measures how often failures come.
type failurePace struct {
	count       uint64
	first, last time.Time
}

func (p *failurePace) add(now time.Time, count uint64) {
	if count == 0 {
		return
	}
	if p.count == 0 {
		p.first = now
	}
	p.count += count
	p.last = now
}

// untilQuiet returns the time after which the failures count as stopped, unless another one comes.
func (p *failurePace) untilQuiet(now time.Time) time.Duration {
	if p.count == 0 {
		return 0
	}
	meanGap := p.last.Sub(p.first) / time.Duration(max(p.count-1, 1))
	return max(minQuietTime, quietGaps*meanGap) - now.Sub(p.last)
}
