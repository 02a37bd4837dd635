package child

import (
	"context"
	"time"
)

// maxResults is how many alive_check results are retained for each process.
const maxResults = 30

// CheckResult is the result of one alive_check.
type CheckResult struct {
	Time    time.Time
	Failure string // Failure is "" if the check passed.
}

// CheckResults returns the latest results of the alive_check, oldest first. It does not block.
// The caller must not modify the slice.
func (a *Actor) CheckResults() []CheckResult {
	if list := a.counters.checks.Load(); list != nil {
		return *list
	}
	return nil
}

func (a *Actor) recordCheck(err error) {
	result := CheckResult{Time: time.Now()}
	if err != nil {
		result.Failure = err.Error()
	}
	old := a.CheckResults()
	// append writes only past the end of the slices that readers hold, so it does not race with them.
	list := append(old[max(0, len(old)+1-maxResults):], result)
	a.counters.checks.Store(&list)
}

// AwaitedCheckFailure returns the last failure of the check that a start or AwaitAlive is waiting for, or nil. It does
// not block.
func (a *Actor) AwaitedCheckFailure() error {
	if err := a.counters.awaitedFailure.Load(); err != nil {
		return *err
	}
	return nil
}

// postAwaitedFailure sets the result of AwaitedCheckFailure. It drops a failure that arrives after the end of its wait.
func (a *Actor) postAwaitedFailure(wait context.Context, err error) {
	a.mailbox.post(func() error {
		if err == nil || wait.Err() == nil {
			a.counters.awaitedFailure.Store(&err)
		}
		return nil
	})
}
