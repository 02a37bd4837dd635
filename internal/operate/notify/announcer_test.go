package notify

import (
	"bytes"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/state/history"
)

// soon is enough for any node to send a message that is due.
const soon = 10 * time.Second

func failure(check doctor.Check, name, at string) doctor.Problem {
	return doctor.Problem{Severity: doctor.Error, Check: check, Node: "n1", Name: name, At: at, Problem: "it fails"}
}

var fullDisk = doctor.Problem{Severity: doctor.Error, Check: doctor.Disk, Node: "n3", Instance: doctor.DeviceInstance}

func TestIncidentOpensAndClosesOnce(t *testing.T) {
	onStage(t, func(s *stage) {
		p := failure(doctor.Fatal, "shop:web", "")
		p.Impact, p.Evidence = "1 of 2 replicas serve", []string{"<KeyError>"}
		p.Change, p.Command = &doctor.Change{Summary: "version 6"}, "supervisorctl rollback shop"
		s.list(p)
		s.nodes["n2"].history.Add(fatal("shop:web_0"))
		s.nodes["n3"].history.Add(fatal("shop:web_1"))
		text := s.expect(2*time.Second, "open program/shop:web")[0].Text
		const details = "\n  Impact: 1 of 2 replicas serve\n```\n  | &lt;KeyError&gt;\n```\n  Last change: version 6\n" +
			"  Next: supervisorctl rollback shop"
		if !strings.Contains(text, ": shop:web: it fails\n") || !strings.HasSuffix(text, details) {
			t.Errorf("got %q", text)
		}
		for _, check := range []doctor.Check{doctor.Flapping, doctor.Degraded, doctor.Unhealthy} {
			s.list(failure(check, "shop:web", ""))
			s.expect(time.Hour)
			s.list()
			s.expect(quietTime - time.Second)
		}
		s.expect(3*time.Second, "closed program/shop:web")
		s.expect(time.Hour)
		s.list(p)
		s.expect(time.Hour, "open program/shop:web")
	})
}

func TestFailureThatTheListMisses(t *testing.T) {
	onStage(t, func(s *stage) {
		want := s.nodes["n2"].history.Add(fatal("db"))
		if got := s.expect(2*time.Second, "open program/db")[0].Events[0].Record; got != want {
			t.Errorf("got %+v, want %+v", got, want)
		}
		for range 5 {
			s.nodes["n2"].history.Add(fatal("db"))
			s.expect(45 * time.Second)
		}
		s.expect(time.Hour, "closed program/db")
	})
}

func TestWorseStageIsSent(t *testing.T) {
	onStage(t, func(s *stage) {
		for _, check := range []doctor.Check{doctor.Flapping, doctor.Fatal} {
			s.list(failure(check, "db", "n1"))
			s.expect(soon, "open program/db")
		}
		nearlyFull := fullDisk
		nearlyFull.Severity = doctor.Warning
		for _, p := range []doctor.Problem{nearlyFull, fullDisk} {
			s.list(p)
			s.expect(soon, "open "+fullDisk.Key())
		}
		s.list(nearlyFull)
		s.expect(time.Hour, "closed program/db")
	})
}

func TestSlowFailuresAreSentOnce(t *testing.T) {
	onStage(t, func(s *stage) {
		p := failure(doctor.Degraded, "shop:web", "")
		p.Processes, p.HasFailures = []string{"shop:web_0"}, true
		s.list(p)
		s.expect(time.Hour, "open program/shop:web")
		p.Check = doctor.Fatal
		s.list(p)
		s.expect(time.Hour)
	})
}

func TestProcessesWithoutRulesAreIndependent(t *testing.T) {
	onStage(t, func(s *stage) {
		s.list(failure(doctor.Fatal, "agent", "n1"))
		s.expect(soon, "open program/agent@n1")
		s.list(failure(doctor.Fatal, "agent", "n2"))
		s.expect(time.Hour, "closed program/agent@n1", "open program/agent@n2")
	})
}

func TestLeakHidesNoFailure(t *testing.T) {
	onStage(t, func(s *stage) {
		leak := failure(doctor.Leak, "db", "n1")
		leak.Severity = doctor.Warning
		s.list(leak)
		s.expect(time.Hour, "open leak/program/db")
		for range 2 {
			s.list(failure(doctor.Flapping, "db", "n1"))
			s.expect(time.Hour, "open program/db")
			s.list(leak)
			s.expect(time.Hour, "closed program/db")
		}
	})
}

func TestAdviceAndBriefErrorsAreNotSent(t *testing.T) {
	onStage(t, func(s *stage) {
		s.list(failure(doctor.Ports, "n2", ""), failure(doctor.Exited, "db", "n1"))
		s.expect(problemDelay - time.Second)
		var warnings []doctor.Problem
		for _, check := range []doctor.Check{doctor.Drained, doctor.Versions, doctor.Disk, doctor.Memory} {
			warnings = append(warnings, doctor.Problem{Severity: doctor.Warning, Check: check, Node: "n2"})
		}
		s.list(warnings...)
		s.expect(time.Hour, "open "+warnings[3].Key())
	})
}

func TestUnknownClosesNothing(t *testing.T) {
	onStage(t, func(s *stage) {
		s.list(fullDisk, failure(doctor.Fatal, "shop:web", ""))
		s.expect(time.Minute, "open "+fullDisk.Key(), "open program/shop:web")
		for _, step := range []struct {
			master string
			want   []string
		}{{master: ""}, {master: "n2", want: []string{"closed program/shop:web"}}} {
			s.change(conditions{master: step.master})
			for _, n := range s.nodes {
				n.list.set(doctor.List{Unknown: []string{"n3"}})
			}
			s.expect(time.Hour, step.want...)
		}
		s.list()
		s.expect(quietTime)
		s.expect(soon, "closed "+fullDisk.Key())
	})
}

func TestRestartsAndNewMaster(t *testing.T) {
	onStage(t, func(s *stage) {
		s.list(failure(doctor.Fatal, "shop:web", ""))
		s.expect(soon, "open program/shop:web")
		for _, n := range s.nodes {
			n.restart(defaultSection("chat"))
		}
		s.expect(time.Hour)
		s.nodes["n1"].stop()
		s.change(conditions{master: "n2", cutOff: "n1"})
		s.list()
		s.expect(time.Hour, "closed program/shop:web")
		s.list(fullDisk)
		s.expect(time.Hour, "open "+fullDisk.Key())
		s.change(conditions{master: "n1"}) // It has missed a closing and an opening.
		s.nodes["n1"].restart(defaultSection("chat"))
		s.expect(time.Hour)
	})
}

func TestDifferentReceivers(t *testing.T) {
	onStage(t, func(s *stage) {
		s.nodes["n1"].restart(config.Notify{Name: "other"})
		s.nodes["n2"].restart(defaultSection("pager"))
		s.list(failure(doctor.Fatal, "db", "n1"))
		if m := s.expect(soon, "open program/db", "open program/db"); m[0].Node == m[1].Node {
			t.Errorf("%s has sent both messages", m[0].Node)
		}
	})
}

func TestReceiverSelectsProblems(t *testing.T) {
	for _, tt := range []struct{ groups, names, want []string }{
		{groups: []string{"shop"}, want: []string{"open program/shop:web"}},
		{names: []string{"db"}, want: []string{"open " + fullDisk.Key(), "open program/db"}},
	} {
		onStage(t, func(s *stage) {
			section := defaultSection("chat")
			section.Groups, section.Names = tt.groups, tt.names
			for _, n := range s.nodes {
				n.restart(section)
			}
			s.list(fullDisk, failure(doctor.Fatal, "db", "n1"), failure(doctor.Fatal, "shop:web", ""))
			s.expect(time.Hour, tt.want...)
		})
	}
}

func TestCutOffNodeNotifiesAlone(t *testing.T) {
	onStage(t, func(s *stage) {
		s.list(failure(doctor.Fatal, "shop:web", ""))
		s.expect(soon, "open program/shop:web")
		s.change(conditions{master: "n1", cutOff: "n3"})
		s.nodes["n3"].list.set(doctor.List{Problems: []doctor.Problem{fullDisk}})
		s.expect(time.Hour, "open "+fullDisk.Key())
		s.change(conditions{master: "n1"})
		s.list(fullDisk)
		s.expect(time.Hour, "closed program/shop:web")
	})
}

func TestSlowNodesSendOnce(t *testing.T) {
	for stall, want := range map[time.Duration][]string{
		maxTurnWait - time.Second: {"open program/db"},
		time.Hour:                 {"open program/db", "open program/db"},
	} {
		onStage(t, func(s *stage) {
			s.change(conditions{master: "n1", stalledUntil: time.Now().Add(stall)})
			s.nodes["n2"].history.Add(fatal("db"))
			s.nodes["n3"].history.Add(fatal("db"))
			s.expect(maxTurnWait+soon, want...)
			s.change(conditions{master: "n1"})
		})
	}
}

func TestAnotherNodeReachesTheReceiver(t *testing.T) {
	onStage(t, func(s *stage) {
		s.change(conditions{master: "n1", offline: "n1"})
		s.list(failure(doctor.Fatal, "db", "n1"))
		s.expect(soon, "open program/db")
		s.change(conditions{master: "n1"})
		s.expect(time.Hour)
	})
}

func TestUnsentAlarmSurvivesRestart(t *testing.T) {
	onStage(t, func(s *stage) {
		s.change(conditions{master: "n1", offline: "n2"})
		s.nodes["n2"].history.Add(fatal("db"))
		s.list(fullDisk)
		s.expect(time.Hour, "open "+fullDisk.Key())
		s.nodes["n2"].restart(defaultSection("chat"))
		s.change(conditions{master: "n1"})
		s.expect(soon, "open program/db")
	})
}

func TestUnwritableStateDelaysNoMessage(t *testing.T) {
	onStage(t, func(s *stage) {
		for _, n := range s.nodes {
			path := n.state.Path(stateFile)
			os.Remove(path)
			if err := os.MkdirAll(path+"/obstacle", 0o700); err != nil {
				s.t.Fatal(err)
			}
		}
		s.list(fullDisk)
		s.expect(soon, "open "+fullDisk.Key())
		s.list()
		s.expect(time.Hour, "closed "+fullDisk.Key())
	})
}

func TestFailedDeployIsOneMessage(t *testing.T) {
	onStage(t, func(s *stage) {
		for range 2 {
			s.change(conditions{master: "n1", isDeploying: true})
			s.nodes["n2"].history.Add(fatal("shop:web_0"))
			s.expect(20 * time.Second)
			s.change(conditions{master: "n1"})
			s.nodes["n1"].history.Add(history.Record{Kind: history.Config, Name: "shop", Alarm: config.NotifyRolloutFailed})
			s.expect(soon, "open deploy/shop")
		}
		s.expect(time.Hour)
		s.change(conditions{master: "n1", isDeploying: true}) // This deploy hangs.
		s.nodes["n2"].history.Add(fatal("shop:web_0"))
		s.expect(maxDeployWait+soon, "open program/shop:web")
	})
}

func TestEarlierReleaseIsNotRepeated(t *testing.T) {
	onStage(t, func(s *stage) {
		n1 := s.nodes["n1"]
		n1.stop()
		const stored = `{"told": {"ops": 0}, "alarms": {"ops": {"db": "fatal"}}, "version": 1}`
		if err := n1.state.Write(stateFile, []byte(stored)); err != nil {
			s.t.Fatal(err)
		}
		s.change(conditions{master: "n1"})
		s.list(failure(doctor.Fatal, "db", "n1"))
		n1.restart(defaultSection("chat"))
		s.expect(time.Hour)
		s.list()
		s.expect(time.Hour, "closed program/db")
	})
}

func TestLongEvidenceKeepsTheCommand(t *testing.T) {
	var b batch
	evidence := slices.Repeat([]string{strings.Repeat("&", 100)}, 20)
	b.addEvent(event{Problem: &problemDetails{Summary: "it fails", Evidence: evidence, Command: "supervisorctl why db"}})
	if text := newMessage("n1", b, chatFormat).Text; len(text) > maxText || !strings.HasSuffix(text, "why db") {
		t.Errorf("got %d bytes: %s", len(text), text)
	}
}

func TestFailedSetReachesEachReceiverOnce(t *testing.T) {
	onStage(t, func(s *stage) {
		s.nodes["n3"].restart(defaultSection("pager"))
		s.expect(soon)
		record := s.nodes["n1"].history.Add(history.Record{Kind: history.Config, Alarm: config.NotifyRolloutFailed})
		body, err := json.Marshal(record)
		if err != nil {
			s.t.Fatal(err)
		}
		for _, nick := range []string{"n2", "n3"} {
			request := httptest.NewRequest(http.MethodPost, "/", bytes.NewReader(body))
			s.nodes[nick].part.Load().serveAlarm(httptest.NewRecorder(), request)
		}
		if sent := s.expect(time.Hour, "open deploy/", "open deploy/"); sent[0].Node != "n1" || sent[1].Node != "n3" {
			s.t.Errorf("%s and %s have sent the messages, want n1 and n3", sent[0].Node, sent[1].Node)
		}
	})
}
