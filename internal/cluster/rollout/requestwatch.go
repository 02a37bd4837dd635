package rollout

import (
	"cmp"
	"time"

	"github.com/supvisors/supvisors/internal/cluster/rollout/progress"
)

const (
	// A second look begins secondLookDelay after a sign, so that it misses the rest of a brief outage.
	secondLookDelay  = 5 * time.Second
	secondLookLength = 10 * time.Second
	// timeoutReportDelay is how long it may take until the counts of the ingress show that a request has timed out.
	timeoutReportDelay = 5 * time.Second
)

// A RequestWatch decides whether visitors' requests fail the new version of one program on one node. The version fails
// at once if it does worse than old replicas in the same seconds. Any other sign may have a cause outside the version,
// such as a scanner, and must come again in a second look. The zero value is ready to use.
type RequestWatch struct {
	// base is the total from before the current period. A new period begins when a second look begins or has passed.
	base RequestTally
	// lookBegins is zero except during the delay before a second look.
	lookBegins time.Time
	// ends is the end of the soak or the second look whose verdict is pending, or zero.
	ends time.Time
	// soaked is RequestTally.Soaked for that end.
	soaked uint64
	// suspected has the signs that the second look tests, and suspicion describes them.
	suspected signs
	suspicion string
	warnings  []string
	pairs     requestPairs
}

// EndSoak asks for a verdict on all requests that have begun until now.
func (w *RequestWatch) EndSoak(now time.Time) {
	if now.After(w.ends) {
		w.ends, w.soaked = now, 0
	}
}

// IsPending reports whether Step has yet to give the verdict on an ended soak or on a second look.
func (w *RequestWatch) IsPending() bool { return !w.ends.IsZero() }

// IsLookingAgain reports whether a second look is planned or under way.
func (w *RequestWatch) IsLookingAgain() bool { return w.suspected != 0 }

// NeedsBaseline reports whether Step needs the fields of total that describe the previous version.
func (w *RequestWatch) NeedsBaseline(total RequestTally) bool {
	t := total.since(w.base)
	return w.IsLookingAgain() || w.IsPending() && t.Timeouts > 0 ||
		float64(t.Failed+t.LeftEarly+t.Doubtful) > toleratedShare*float64(t.Ended)
}

// Step takes the total of the version's requests, about once a second. It returns a *RequestsError if the version is bad.
func (w *RequestWatch) Step(now time.Time, total RequestTally, requestTimeout time.Duration) error {
	t := total.since(w.base)
	w.pairs.add(total, t.countsAbandoned(false))
	if w.suspected&manyFailures != 0 && total.OldIsServing && w.pairs.isNewWorse() {
		total.OldShare = w.pairs.oldFailed / w.pairs.count
		return &RequestsError{Tally: total}
	}
	if !w.lookBegins.IsZero() {
		// Stale counts would move earlier failures into the second look.
		if !now.Before(w.lookBegins) && (!total.IsStale || now.After(w.ends)) {
			w.base, w.lookBegins, w.ends, w.soaked = total, time.Time{}, now.Add(secondLookLength), 0
		}
		return nil
	}
	if w.IsLookingAgain() && t.OldEnded >= severalRequests { // A lasting outage may hit both versions.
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
	switch found, reason := t.findSigns(isOver, w.suspected); {
	case found&w.suspected != 0:
		return &RequestsError{Tally: t, Reason: joinClauses(reason, "requests had failed earlier, and failed again in a second look")}
	case found != 0: // Each further look adds a kind of sign, so the looks come to an end.
		w.suspected |= found
		w.suspicion = joinClauses(t.String(), reason)
		w.lookBegins = now.Add(secondLookDelay)
		w.ends = w.lookBegins.Add(secondLookLength)
	case !isOver || t.IsWaiting || mayWait && t.isUndecided():
	case t.IsStale:
		return &RequestsError{Tally: t, Reason: "the ingress does not report the latest requests"}
	case w.IsLookingAgain():
		warning := "warning: " + w.suspicion + "; this did not happen again in a second look" + t.describePaths()
		*w = RequestWatch{base: total, warnings: []string{warning}}
	default:
		w.ends = time.Time{}
	}
	return nil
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
