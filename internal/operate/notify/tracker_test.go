package notify

import (
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/api/doctor"
)

func TestUrgentProblemIsReportedAtOnce(t *testing.T) {
	now := time.Now()
	tracker := newTracker(conflictDelay, nil, now)
	problems := []doctor.Problem{
		{Check: doctor.Conflict, Name: "db", Problem: "two owners", Urgent: true},
		{Check: doctor.Conflict, Name: "web", Problem: "two copies"},
	}
	if got := tracker.observe(problems, now); len(got) != 1 || got[0].Name != "db" {
		t.Errorf("at once: got %v, want only db", got)
	}
	if got := tracker.observe(problems, now.Add(conflictDelay)); len(got) != 1 || got[0].Name != "web" {
		t.Errorf("after the delay: got %v, want only web", got)
	}
}

func TestFailureDoesNotInheritQuietPeriod(t *testing.T) {
	now := time.Now()
	tracker := newTracker(problemDelay, nil, now)
	observe := func(p doctor.Problem, at time.Time) []doctor.Problem {
		tracker.quiet.observe([]doctor.Problem{p}, at)
		return tracker.observe([]doctor.Problem{p}, at)
	}
	failed := doctor.Problem{Check: doctor.Fatal, Name: "db", Problem: "it is FATAL"}
	excused := failed
	excused.LacksNode, excused.AwaitsPlannedReturn = true, true
	observe(excused, now)
	observe(failed, now.Add(time.Minute))
	if got := observe(failed, now.Add(time.Minute+problemDelay)); len(got) != 1 {
		t.Errorf("after the usual delay: got %v, want the failure of db", got)
	}
}
