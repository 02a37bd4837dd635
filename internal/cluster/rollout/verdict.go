package rollout

import (
	"fmt"

	"github.com/supvisors/supvisors/internal/cluster/rollout/progress"
	"github.com/supvisors/supvisors/internal/process"
)

// A version fails if at least minFailures requests have failed, and their share exceeds toleratedFactor times the old
// share plus toleratedShare. The margins keep a version that is no worse than its predecessor from failing by chance.
const (
	minFailures     = 5
	toleratedFactor = 2
	toleratedShare  = 0.05
)

// RequestTally counts the requests to the replicas of a program that run the new version on one node.
type RequestTally struct {
	Program process.Namespec
	// Ended counts the requests that got a response or have failed. It includes Failed, which includes Timeouts.
	Ended, Failed, Timeouts uint64
	// Open is the number of requests that are waiting for their response.
	Open int
	// OldShare is the share of failed requests under the previous version, from 0 to 1.
	OldShare float64
}

// Judge returns a *RequestsError if the requests show that the version is bad. Once the soak time is over, a single
// timeout suffices if no request has ended in any other way.
func (t RequestTally) Judge(isSoakOver bool) error {
	failsTooOften := t.Failed >= minFailures &&
		float64(t.Failed)/float64(t.Ended) > toleratedFactor*t.OldShare+toleratedShare
	if failsTooOften || isSoakOver && t.hasOnlyTimeouts() {
		return &RequestsError{Tally: t}
	}
	return nil
}

func (t RequestTally) hasOnlyTimeouts() bool { return t.Timeouts > 0 && t.Timeouts == t.Ended }

// IsUndecided reports whether the soak must continue, because the replicas have requests and have answered none.
func (t RequestTally) IsUndecided() bool { return t.Ended == 0 && t.Open > 0 }

// String describes the tally for users.
func (t RequestTally) String() string {
	switch {
	case t.IsUndecided():
		return fmt.Sprintf("%s: no requests have ended, and %d still wait for a response", t.Program, t.Open)
	case t.Ended == 0:
		return t.Program.String() + ": no requests"
	}
	cause := ""
	if t.hasOnlyTimeouts() {
		cause = " with a timeout"
	}
	text := fmt.Sprintf("%s: %d of %d requests failed%s (previous version: %.1f%%)", t.Program, t.Failed, t.Ended, cause,
		100*t.OldShare)
	if t.Open > 0 {
		text += fmt.Sprintf("; %d more had no response yet", t.Open)
	}
	return text
}

// Notes describes a tally that has passed. It warns about timeouts, because a client that hangs sends few requests, so
// that their share understates the harm.
func (t RequestTally) Notes() []progress.Note {
	notes := progress.Messages(t.String())
	if t.Ended == 0 && !t.IsUndecided() {
		notes[0].Display = t.Program.String() + " received no requests from visitors while it was checked"
	}
	if t.Timeouts > 0 {
		warning := fmt.Sprintf("warning: %s: %d of the requests timed out, too few to fail the deploy; "+
			"if the version hangs, use rollback %s", t.Program, t.Timeouts, t.Program.Group)
		notes = append(notes, progress.Message(warning))
	}
	return notes
}

// RequestsError reports that a version has failed too many real requests.
type RequestsError struct{ Tally RequestTally }

// Error implements error.
func (e *RequestsError) Error() string {
	return e.Tally.String() + ". To deploy the version regardless, use --soak 0"
}
