package notify

import (
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/api/doctor"
)

// takeReceiverDown makes the receiver unavailable to n1, and lets no other node deliver.
func (s *stage) takeReceiverDown() {
	s.nodes["n2"].stop()
	s.nodes["n3"].stop()
	s.change(conditions{master: "n1", offline: "n1"})
}

func TestProgramWithoutNodeWaitsLikeItsNode(t *testing.T) {
	onStage(t, func(s *stage) {
		s.list(failure(doctor.Lost, "n2", ""), withoutNode("db"))
		s.expect(problemDelay - time.Second)
		s.list()
		s.expect(time.Hour)
		s.list(failure(doctor.Lost, "n2", ""), withoutNode("db"))
		s.expect(problemDelay)
		s.expect(soon, "open node/n2", "open program/db")
	})
}

func TestStaleAlertIsNotSent(t *testing.T) {
	crash := withEvidence(failure(doctor.Fatal, "db", "n1"), "exit status 1")
	for name, test := range map[string]struct {
		problem doctor.Problem
		// goneFor is how long the problem has been gone when the receiver returns.
		goneFor time.Duration
		want    []string
	}{
		"a node has returned":      {problem: withoutNode("db"), goneFor: time.Second, want: []string{"closed program/db"}},
		"a crash is long over":     {problem: crash, goneFor: time.Hour, want: []string{"closed program/db"}},
		"a crash has just stopped": {problem: crash, goneFor: soon, want: []string{"closed program/db", "open program/db"}},
	} {
		t.Run(name, func(t *testing.T) {
			onStage(t, func(s *stage) {
				s.takeReceiverDown()
				s.list(test.problem)
				s.expect(time.Hour)
				s.list()
				s.expect(test.goneFor)
				s.change(conditions{master: "n1"})
				s.expect(time.Hour, test.want...)
			})
		})
	}
}

func TestRecoveryOfReceiverIsNoticedSoon(t *testing.T) {
	for outage := time.Hour; outage < time.Hour+lastRetry; outage += 4 * time.Minute {
		onStage(t, func(s *stage) {
			s.takeReceiverDown()
			s.list(failure(doctor.Fatal, "db", "n1"))
			s.expect(outage)
			s.change(conditions{master: "n1"})
			s.expect(30*time.Second, "open program/db")
			if found := s.nodes["n1"].part.Load().failedReceivers(); len(found) > 0 {
				t.Errorf("doctor still says: %s", found[0].Problem)
			}
		})
	}
}

func TestFailedTestLeavesNoComplaintAboutBriefOutage(t *testing.T) {
	onStage(t, func(s *stage) {
		n1 := s.nodes["n1"].part.Load()
		s.takeReceiverDown()
		if err := n1.SendTest(s.t.Context(), "ops"); err == nil {
			t.Error("the test message has arrived")
		}
		s.change(conditions{master: "n1"})
		if found := n1.failedReceivers(); len(found) > 0 {
			t.Errorf("doctor still says: %s", found[0].Problem)
		}
	})
}
