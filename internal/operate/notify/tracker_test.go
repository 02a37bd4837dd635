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
