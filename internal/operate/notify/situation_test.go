package notify

import (
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/state/history"
)

func withEvidence(p doctor.Problem, cause string) doctor.Problem {
	p.Problem, p.Evidence, p.HasFailures = cause, []string{cause}, true
	return p
}

// expectText checks that the next hour brings one event, and that its message contains text.
func (s *stage) expectText(event, text string) {
	s.t.Helper()
	if got := s.expect(time.Hour, event)[0].Text; !strings.Contains(got, text) {
		s.t.Errorf("got %q, want it to contain %q", got, text)
	}
}

func TestFailureOfInterruptedJobIsSent(t *testing.T) {
	for _, check := range []doctor.Check{doctor.Exited, doctor.Missed} {
		onStage(t, func(s *stage) {
			interrupted := failure(check, "db", "n2")
			s.list(interrupted)
			s.expect(time.Hour, "open program/db")
			s.list(withEvidence(failure(doctor.Exited, "db", "n2"), "table missing"))
			s.expectText("open program/db", "table missing")
			s.list(interrupted)
			s.expect(time.Hour)
			s.list()
			s.expectText("closed program/db", "table missing")
		})
	}
}

func TestFatalCoversTheFailuresBeforeIt(t *testing.T) {
	flapping := sighting{stageID: stageID{key: "program/web", stage: stageFailing}}
	gaveUp := sighting{stageID: stageID{key: "program/web", stage: stageFatal}}
	in, now := newIncidents("n1", nil), time.Now()
	in.noteOpening(flapping, now)
	in.noteOpening(gaveUp, now)
	if due := in.due(now); len(due) != 1 || due[0].stage != stageFatal {
		t.Errorf("got %+v, want only the notice about FATAL", due)
	}
	if sent := (ledger{gaveUp.key: {IsOpen: true, Stages: []string{stageFatal}}}); !sent.covers(&flapping) {
		t.Error("another node would still send the alarm about flapping")
	}
}

func TestRemovalOfFailingJobIsNoNewIncident(t *testing.T) {
	onStage(t, func(s *stage) {
		failed := withEvidence(failure(doctor.Exited, "shop:web_0", "n2"), "table missing")
		failed.Urgent = true
		s.list(failed)
		s.expect(time.Hour, "open program/shop:web")
		s.change(conditions{master: "n1", isRemoved: true})
		s.list(failed)
		s.nodes["n2"].history.Add(fatal("shop:web_0"))
		s.expect(time.Second)
		s.list()
		s.expect(time.Hour, "closed program/shop:web")
	})
}

func TestLostNodeRepeatsOnlyWhatItWorsens(t *testing.T) {
	onStage(t, func(s *stage) {
		s.list(failure(doctor.Unhealthy, "shop:web", "n2"))
		s.expect(time.Hour, "open program/shop:web")
		s.nodes["n1"].stop()
		s.change(conditions{master: "n2", cutOff: "n1"})
		s.list(failure(doctor.Degraded, "shop:web", ""))
		s.expect(time.Hour)
		s.change(conditions{master: "n2", cutOff: "n1", isStranded: true})
		s.list(failure(doctor.Degraded, "shop:web", ""))
		s.expect(time.Hour, "open program/shop:web")
	})
}

func TestOpeningWaitsForEvidence(t *testing.T) {
	bare := failure(doctor.Flapping, "shop:web", "n2")
	complete := withEvidence(bare, "order 4812")
	incomplete := doctor.List{Problems: []doctor.Problem{bare}, Unknown: []string{"n2"}}
	for name, test := range map[string]func(*stage){
		"another message is due": func(s *stage) {
			s.nodes["n3"].list.set(doctor.List{Problems: []doctor.Problem{bare, fullDisk}})
			s.expect(evidenceLag, "open "+fullDisk.Key())
			s.list(complete, fullDisk)
			s.expectText("open program/shop:web", "order 4812")
		},
		"the node reports late": func(s *stage) {
			s.nodes["n1"].list.set(incomplete)
			s.expect(maxEvidenceWait - time.Second)
			s.list(complete)
			s.expectText("open program/shop:web", "order 4812")
		},
		"the node stops reporting": func(s *stage) {
			s.nodes["n1"].list.set(doctor.List{Problems: []doctor.Problem{complete}})
			s.expect(time.Second)
			s.nodes["n1"].list.set(incomplete)
			s.expectText("open program/shop:web", "order 4812")
		},
		"the node's own report is late": func(s *stage) {
			s.nodes["n2"].list.set(incomplete)
			s.expect(maxEvidenceWait - time.Second)
			s.list(complete)
			s.expectText("open program/shop:web", "order 4812")
		},
		"the report is late after the failure has left the list": func(s *stage) {
			s.nodes["n1"].list.set(doctor.List{Problems: []doctor.Problem{bare}})
			s.expect(time.Second)
			s.nodes["n1"].list.set(doctor.List{Unknown: []string{"n2"}})
			s.expect(maxEvidenceWait - 2*time.Second)
			s.list(complete)
			s.expectText("open program/shop:web", "order 4812")
		},
		"the replica is retried before the report arrives": func(s *stage) {
			s.nodes["n1"].list.set(doctor.List{Problems: []doctor.Problem{bare}})
			s.expect(time.Second)
			retried := withEvidence(failure(doctor.Unstable, "shop:web", "n2"), "order 4812")
			retried.Severity = doctor.Warning
			s.list(retried)
			s.expectText("open program/shop:web", "order 4812")
		},
		"the node never reports": func(s *stage) {
			s.nodes["n1"].list.set(incomplete)
			s.expect(maxEvidenceWait+soon, "open program/shop:web")
		},
	} {
		t.Run(name, func(t *testing.T) { onStage(t, test) })
	}
}

func TestOverdueOpeningIsSentFromNewList(t *testing.T) {
	onStage(t, func(s *stage) {
		n1 := s.nodes["n1"]
		listed := withEvidence(failure(doctor.Fatal, "db", "n2"), "exit status 1")
		n1.list.set(doctor.List{Problems: []doctor.Problem{listed}})
		s.expect(headStart - time.Second)
		// The alarm ends the head start of n2, so the message is overdue at once.
		n1.list.setNext(withEvidence(listed, "table missing"))
		n1.history.Add(fatal("db"))
		s.expectText("open program/db", "table missing")
	})
}

func TestOnlyLastingLossIsSent(t *testing.T) {
	onStage(t, func(s *stage) {
		s.nodes["n1"].history.Add(history.Record{Name: "n2", Alarm: config.NotifyNodeLost, Text: "n2 is lost"})
		s.list(failure(doctor.Lost, "n2", ""))
		s.expect(problemDelay - time.Second)
		s.list(doctor.Problem{Severity: doctor.Warning, Check: doctor.Ports, Name: "n2", Problem: "n2 responds"})
		s.expect(time.Hour)

		s.list(failure(doctor.Lost, "n2", ""))
		s.expect(problemDelay)
		got := s.expect(soon, "open node/n2")[0].Events[0]
		if got.Alarm != config.NotifyNodeLost || got.Event != history.EventNodeLost {
			s.t.Errorf("got %+v, want the alarm and the event node_lost", got)
		}
		s.list()
		s.expect(time.Hour, "closed node/n2")
	})
}

func TestProcessOfReturnedNodeIsNotSent(t *testing.T) {
	onStage(t, func(s *stage) {
		info := process.Info{Group: "db", Name: "db", State: process.Fatal, SpawnErrKind: process.SpawnErrNodeLost}
		found := doctor.Process(&info, time.Now())
		found[0].At = "n2"
		s.list(doctor.Fold(found, doctor.Facts{View: s.nodes["n1"].View(), Now: time.Now()})...)
		s.expect(time.Second)
		s.list()
		s.expect(time.Hour)
	})
}

func TestLossOfDataNodeIsNotSentAfterSplitHasHealed(t *testing.T) {
	onStage(t, func(s *stage) {
		loss := failure(doctor.Data, "shop", "")
		loss.Shared = true
		s.change(conditions{master: "n1", cutOff: "n3", offline: "n3"})
		s.nodes["n3"].list.set(doctor.List{Problems: []doctor.Problem{loss}})
		s.expect(problemDelay + soon)
		s.change(conditions{master: "n1"})
		s.list()
		s.expect(time.Hour)
	})
}

func TestCutOffNodeSendsLossesOnlyWhileTheyLast(t *testing.T) {
	for offline, want := range map[string][]string{"": {"open node/n1", "open node/n2"}, "n3": nil} {
		onStage(t, func(s *stage) {
			losses := []doctor.Problem{failure(doctor.Lost, "n1", ""), failure(doctor.Lost, "n2", "")}
			s.change(conditions{master: "n1", cutOff: "n3", offline: offline})
			s.nodes["n3"].list.set(doctor.List{Problems: losses})
			s.expect(problemDelay+soon, want...)
			s.change(conditions{master: "n1"})
			s.nodes["n3"].list.set(doctor.List{Problems: losses[1:]})
			s.expect(time.Second)
			s.list()
			s.expect(quietTime - time.Second)
		})
	}
}
