package child

import "time"

// maxResults is how many results of its alive_check are kept of a process.
const maxResults = 30

// CheckResult is the result of one alive_check.
type CheckResult struct {
	Time    time.Time
	Failure string // "" if the check has passed
}

// CheckResults returns the latest results of the alive_check, oldest first. It never waits. The caller must not change the list.
func (a *Actor) CheckResults() []CheckResult {
	if list := a.counted.checks.Load(); list != nil {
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
	list := append(old[max(0, len(old)+1-maxResults):], result) // writes only behind the lists that readers have
	a.counted.checks.Store(&list)
}
