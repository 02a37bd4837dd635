package rollout

import (
	"cmp"
	"time"

	"github.com/supvisors/supvisors/internal/api/ops/progress"
)

// timeoutReportDelay is how long it may take until the counts of the ingress show that a request has timed out.
const timeoutReportDelay = 5 * time.Second

// A RequestWatch decides for one node whether visitors' requests fail the new version of one program. The version fails
// at once if it does worse than old replicas in the same seconds. Any other sign may have a cause outside the version,
// such as a scanner, and must come again in a second look. The zero value is ready to use.
type RequestWatch struct {
	// base is the total from before the current period. A new period begins with a second look, and after a soak that
	// has had one. latest is the total of the previous step.
	base, latest RequestTally
	// ends is the end of the soak or the second look whose verdict is pending, or zero.
	ends time.Time
	// soaked is RequestTally.Soaked for that end.
	soaked uint64
	// hasSoakEnded is true from EndSoak until its verdict.
	hasSoakEnded bool
	// isReviewDue is true from Review until the next step.
	isReviewDue bool
	look        secondLook
	paces       failurePaces
	warnings    []string
	pairs       requestPairs
}

// EndSoak asks for a verdict on all requests that have begun until now.
func (w *RequestWatch) EndSoak(now time.Time) {
	w.hasSoakEnded = true
	if now.After(w.ends) {
		w.ends, w.soaked = now, 0
	}
}

// Review asks for a verdict on the requests that have ended. On a quiet site, the first ones may come after the soak.
func (w *RequestWatch) Review() { w.isReviewDue = true }

// IsPending reports whether Step has yet to give the verdict on an ended soak or on a second look.
func (w *RequestWatch) IsPending() bool { return !w.ends.IsZero() }

// IsLookingAgain reports whether a second look is planned or under way.
func (w *RequestWatch) IsLookingAgain() bool { return w.look.exists() && !w.look.hasPassed }

// NeedsBaseline reports whether Step needs the fields of total that describe the previous version, and fresh counts from
// the other nodes. Otherwise, their latest known counts are enough.
func (w *RequestWatch) NeedsBaseline(total RequestTally) bool {
	t := total.since(w.base)
	judgesTimeouts := w.IsPending() || w.look.exists()
	hasTimeoutsToJudge := judgesTimeouts && t.Timeouts > 0
	exceedsTolerance := func(t RequestTally) bool {
		return float64(t.Failed+t.LeftEarly+t.Doubtful) > toleratedShare*float64(t.Ended)
	}
	return w.IsLookingAgain() || hasTimeoutsToJudge || exceedsTolerance(t) || exceedsTolerance(t.onAllNodes())
}

// Step takes the total of the version's requests, about once a second. It returns a *RequestsError if the version is bad.
func (w *RequestWatch) Step(now time.Time, total RequestTally, requestTimeout time.Duration) error {
	isReview := w.isReviewDue
	w.isReviewDue = false
	if total.IsInMaintenance {
		w.beginPeriod(total)
		return nil
	}
	w.paces.add(now, total.since(w.latest))
	w.latest = total
	t := total.since(w.base)
	w.pairs.add(total, t.countsAbandoned(false))
	comparesPairs := w.IsLookingAgain() && w.look.suspected&manyFailures != 0
	if comparesPairs && total.OldIsServing && w.pairs.isNewWorse() {
		total.OldShare = w.pairs.oldFailed / w.pairs.count
		return &RequestsError{Tally: total}
	}
	if w.look.exists() && !w.look.hasBegun {
		// Stale counts would move earlier failures into the second look.
		awaitsFreshCounts := total.IsStale && !now.After(w.ends)
		if !now.Before(w.look.begins) && !awaitsFreshCounts {
			w.look.begins, w.look.hasBegun = now, true
			w.base, w.ends, w.soaked = total, now.Add(minQuietTime), 0
		}
		return nil
	}
	if w.look.exists() && t.OldEnded >= severalRequests { // A lasting outage may hit both versions.
		t.OldShare = max(t.OldShare, share(t.OldFailed, t.OldEnded))
		t.OldHasSuccesses = t.OldHasSuccesses && t.OldFailed < t.OldEnded
	}

	// The verdict waits for the requests that are open at the end, and for later ones while it is undecided. Only an
	// upload that is still arriving can outlast the limit of that wait, which is no fault of the version.
	isOver := w.IsPending() && !now.Before(w.ends)
	mayWait := isOver && now.Sub(w.ends) < requestTimeout+timeoutReportDelay
	if isOver {
		w.soaked = cmp.Or(w.soaked, t.Ended+uint64(t.Open))
		t.Soaked, t.IsWaiting = w.soaked, mayWait && t.hasOpenSince(now.Sub(w.ends))
	}
	switch evidence, found, reason := w.findSigns(t, isOver, isReview); {
	case found&w.look.suspected != 0:
		const repeated = "requests had failed earlier, and failed again in a second look"
		return &RequestsError{Tally: evidence, Reason: joinClauses(reason, repeated)}
	case found != 0: // Each further look adds a kind of sign, so the looks come to an end.
		w.look = secondLook{
			suspected: w.look.suspected | found,
			suspicion: joinClauses(evidence.String(), reason),
			begins:    now.Add(secondLookDelay),
		}
		w.ends = w.look.begins.Add(minQuietTime)
	case !isOver, t.IsWaiting, mayWait && t.isUndecided():
	case t.IsStale:
		return &RequestsError{Tally: t, Reason: "the ingress does not report the latest requests"}
	case w.look.exists():
		w.extendOrPassLook(now, t)
	default:
		w.ends, w.hasSoakEnded = time.Time{}, false
	}
	return nil
}

// findSigns returns the signs of a bad version, with the tally that shows them. It judges this node's requests
// separately, so that healthy nodes do not hide a fault of this host. It also adds up the failures of all nodes,
// because on a quiet site each node sees too few. If every request of a soak has failed, even a single one, the soak
// gets a second look.
func (w *RequestWatch) findSigns(
	t RequestTally, isOver, isReview bool,
) (evidence RequestTally, found signs, reason string) {
	if found, reason = t.findSigns(isOver, w.look.suspected); found != 0 {
		return t, found, reason
	}
	all, scope := t.onAllNodes(), ""
	if t.Elsewhere.Ended > 0 {
		scope = "these are the requests on all nodes"
	}
	isFinal := isOver && !t.IsWaiting
	switch hasMany, text := all.hasManyFailures(isFinal); {
	case hasMany:
		return all, manyFailures | someFailures, joinClauses(scope, text)
	case (isFinal || isReview) && !w.look.exists() && all.hasOnlyFailures():
		return all, someFailures, scope
	}
	return t, 0, ""
}

// extendOrPassLook decides on a second look whose requests, which are in t, have shown no sign so far.
func (w *RequestWatch) extendOrPassLook(now time.Time, t RequestTally) {
	if left := w.look.timeLeft(now, t, w.paces); left > 0 {
		// Some signs are checked only when w.ends is reached, so a long wait is split into several short waits.
		w.ends, w.soaked, w.look.hasPassed = now.Add(min(left, minQuietTime)), 0, false
		return
	}
	w.warnings = []string{w.look.warn(t.onAllNodes())}
	if w.hasSoakEnded {
		w.beginPeriod(w.latest)
		return
	}
	w.ends, w.pairs, w.look.hasPassed = time.Time{}, requestPairs{}, true
}

// beginPeriod resets the watch, so that the requests in total no longer count against the version. It keeps the
// warnings.
func (w *RequestWatch) beginPeriod(total RequestTally) {
	*w = RequestWatch{base: total, latest: total, warnings: w.warnings}
}

// TakeWarnings describes the latest sign that a second look has not confirmed, unless an earlier call has done so.
func (w *RequestWatch) TakeWarnings() []progress.Note {
	notes := progress.Messages(w.warnings...)
	w.warnings = nil
	return notes
}

// requestPairs compares the versions in the seconds in which both have had requests. Each such interval adds equally
// many requests of both, so that the result does not depend on how the ingress has divided the visitors. The comparison
// begins after the first failures, because only then does a node ask the others for their counts.
type requestPairs struct {
	// mark is the total at the beginning of the current interval.
	mark                        RequestTally
	count, newFailed, oldFailed float64
}

func (p *requestPairs) add(total RequestTally, countsAbandoned bool) {
	t := total.since(p.mark)
	failed, ended := t.countFailures(countsAbandoned)
	switch n := float64(min(ended, t.OldEnded)); {
	case !total.OldIsServing || !p.mark.OldIsServing:
	case total.OldEnded < p.mark.OldEnded: // A node has not responded.
		return
	case n > 0:
		p.count += n
		p.newFailed += n * share(failed, ended)
		p.oldFailed += n * share(t.OldFailed, t.OldEnded)
	case ended < severalRequests: // On a quiet site, the other version has yet to get its turn.
		return
	}
	p.mark = total
}

func (p *requestPairs) isNewWorse() bool {
	return exceedsShare(p.newFailed, p.count, p.oldFailed/max(p.count, 1))
}
