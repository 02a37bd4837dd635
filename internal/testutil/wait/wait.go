package wait

import (
	"testing"
	"time"
)

// The pause between two checks is as long as the last check took, or a tenth of the wait so far if that is longer,
// within these bounds. A condition that holds soon is noticed quickly, and a long wait leaves processor time to the
// processes under test.
const (
	minPause = 5 * time.Millisecond
	maxPause = 100 * time.Millisecond
)

// Poll calls done until it returns true or the timeout expires, and returns its last result. It calls done at least
// once, and always in the caller's goroutine.
func Poll(timeout time.Duration, done func() bool) bool {
	began := time.Now()
	deadline := began.Add(timeout)
	for {
		start := time.Now()
		if done() {
			return true
		}
		if !time.Now().Before(deadline) {
			return false
		}
		<-time.After(min(max(time.Since(start), time.Since(began)/10, minPause), maxPause))
	}
}

// Until waits until done returns true, and ends the test with a failure if the timeout expires first. The description
// completes the words "waiting until".
func Until(t testing.TB, timeout time.Duration, description string, done func() bool) {
	t.Helper()
	if !Poll(timeout, done) {
		t.Fatalf("timed out after %v waiting until %s", timeout, description)
	}
}

// UntilNoProblem is like Until for a condition that can explain itself: problem describes what is still wrong, and
// returns "" once the condition holds. The failure includes the last problem.
func UntilNoProblem(t testing.TB, timeout time.Duration, description string, problem func() string) {
	t.Helper()
	var last string
	solved := Poll(timeout, func() bool {
		last = problem()
		return last == ""
	})
	if !solved {
		t.Fatalf("timed out after %v waiting until %s: %s", timeout, description, last)
	}
}
