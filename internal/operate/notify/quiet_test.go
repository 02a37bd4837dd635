package notify

import (
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/config"
)

func awaitingReturn(name string) doctor.Problem {
	p := withoutNode(name)
	p.AwaitsPlannedReturn = true
	return p
}

func TestPlannedWorkIsQuiet(t *testing.T) {
	for name, test := range map[string]func(*stage){
		"the node returns": func(s *stage) {
			s.list(withoutNode("db"))
			s.expect(problemDelay - time.Second)
			s.list()
			s.expect(time.Hour)
		},
		"the node does not return": func(s *stage) {
			s.expect(time.Minute+soon, "open program/db")
		},
		"the process does not start after the return": func(s *stage) {
			s.list()
			s.expect(soon)
			s.list(withoutNode("db"))
			s.expect(problemDelay - time.Second)
			s.expect(soon, "open program/db")
		},
		"the process crashes after the return": func(s *stage) {
			s.list(withEvidence(failure(doctor.Fatal, "db", "n1"), "exit status 1"))
			s.expect(soon, "open program/db")
		},
		"another process lacks a node": func(s *stage) {
			s.list(awaitingReturn("db"), withoutNode("new"))
			s.expect(problemDelay+soon, "open program/new")
		},
	} {
		t.Run(name, func(t *testing.T) {
			onStage(t, func(s *stage) {
				s.list(awaitingReturn("db"))
				s.expect(doctor.DefaultGrace - time.Minute)
				test(s)
			})
		})
	}
}

func TestPlannedWorkDelaysTheEventProblem(t *testing.T) {
	onStage(t, func(s *stage) {
		for _, n := range s.nodes {
			n.restart(config.Notify{Name: "ops", URL: "http://chat.invalid", When: []string{config.NotifyProblem}})
		}
		s.list(awaitingReturn("db"))
		time.Sleep(doctor.DefaultGrace - time.Second)
		if got := s.countEvents(); got != 0 {
			t.Errorf("got %d events during the planned work, want none", got)
		}
		time.Sleep(soon)
		if got := s.countEvents(); got != 1 {
			t.Errorf("got %d events after ten minutes, want 1", got)
		}
	})
}
