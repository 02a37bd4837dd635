package notify

import (
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/state/history"
)

// withoutNode returns the problem of a managed process that no node can take.
func withoutNode(name string) doctor.Problem {
	p := failure(doctor.Fatal, name, "")
	p.Problem, p.LacksNode = "it is FATAL: No resource available", true
	return p
}

func (n *stagedNode) setProblems(problems ...doctor.Problem) {
	n.list.set(doctor.List{Problems: problems})
}

func TestCutOffNodeCallsProgramsOutOfReach(t *testing.T) {
	onStage(t, func(s *stage) {
		s.change(conditions{master: "n1", cutOff: "n3"})
		s.nodes["n3"].setProblems(withoutNode("db"))
		text := s.expect(problemDelay+soon, "open program/db")[0].Text
		if !strings.Contains(text, "db is out of reach: n3 has no contact with n1 and n2") || strings.Contains(text, "FATAL") {
			t.Errorf("got %q, want db to be out of reach, and not FATAL", text)
		}
	})
}

func TestHealedLinkCarriesNoIllusion(t *testing.T) {
	// The link returns at different moments between two attempts to deliver.
	for cut := 5 * time.Second; cut < 3*time.Minute; cut += 7 * time.Second {
		onStage(t, func(s *stage) {
			n3 := s.nodes["n3"]
			s.change(conditions{master: "n1", cutOff: "n3", offline: "n3"})
			n3.setProblems(withoutNode("db"), failure(doctor.Lost, "n1", ""), failure(doctor.Majority, "", ""))
			s.expect(cut)
			s.change(conditions{master: "n1", cutOff: "n3", isHealing: true})
			s.expect(soon)
			s.change(conditions{master: "n1"})
			n3.setProblems(withoutNode("db"), failure(doctor.Majority, "", ""), failure(doctor.Degraded, "shop:web", ""))
			s.expect(meetingTime - time.Second)
			if found := n3.part.Load().failedReceivers(); len(found) > 0 {
				t.Errorf("after a cut of %v, doctor still says: %s", cut, found[0].Problem)
			}
			s.list()
			s.expect(time.Hour)
		})
	}
}

func TestStaleARPLookupConfirmsNoIsolation(t *testing.T) {
	onStage(t, func(s *stage) {
		s.change(conditions{master: "n1", cutOff: "n3", isHealing: true, staleLookups: &sync.Map{}})
		s.nodes["n3"].setProblems(withoutNode("db"))
		s.expect(problemDelay + meetingTime - time.Second)
	})
}

func TestUpgradeAfterCutSendsNoIllusion(t *testing.T) {
	onStage(t, func(s *stage) {
		n3, section := s.nodes["n3"], defaultSection("chat")
		section.When = append(section.When, config.NotifyDegraded)
		n3.restart(section)
		s.change(conditions{master: "n1", cutOff: "n3", offline: "n3"})
		n3.history.Add(history.Record{Kind: history.Problem, Name: "shop:web", Alarm: config.NotifyDegraded})
		s.expect(time.Minute)
		s.change(conditions{master: "n1"})
		n3.restart(section)
		s.expect(time.Hour)
	})
}

func TestHealedLinkCarriesWhatIsTrue(t *testing.T) {
	crash := withEvidence(failure(doctor.Fatal, "db", "n3"), "exit status 1")
	for name, test := range map[string]struct {
		during, after []doctor.Problem
	}{
		"an own process has crashed": {during: []doctor.Problem{crash}},
		"the problem still exists":   {during: []doctor.Problem{withoutNode("db")}, after: []doctor.Problem{withoutNode("db")}},
	} {
		t.Run(name, func(t *testing.T) {
			onStage(t, func(s *stage) {
				s.change(conditions{master: "n1", cutOff: "n3", offline: "n3"})
				s.nodes["n3"].setProblems(test.during...)
				s.expect(20 * time.Second)
				s.change(conditions{master: "n1"})
				s.nodes["n3"].setProblems(test.after...)
				if text := s.expect(meetingTime+soon, "open program/db")[0].Text; strings.Contains(text, "out of reach") {
					t.Errorf("got %q, want the text of a node that sees its cluster", text)
				}
			})
		})
	}
}

func TestOutageOfDeadPeersGetsOnlyRecovery(t *testing.T) {
	onStage(t, func(s *stage) {
		s.change(conditions{master: "n1", cutOff: "n3", offline: "n3"})
		s.nodes["n3"].setProblems(withoutNode("db"), failure(doctor.Lost, "n1", ""))
		s.expect(time.Minute)
		s.change(conditions{master: "n1", startedAt: time.Now()})
		s.list()
		s.expect(time.Hour, "closed node/n1", "closed program/db")
	})
}

func TestOutageThatAllNodesHaveSeenGetsOnlyRecovery(t *testing.T) {
	onStage(t, func(s *stage) {
		s.change(conditions{isDark: true})
		s.list(failure(doctor.Degraded, "shop:web", ""), withoutNode("db"))
		s.nodes["n1"].setProblems(failure(doctor.Degraded, "shop:web", ""))
		s.expect(2 * time.Minute)
		s.change(conditions{master: "n1"})
		s.list()
		s.expect(time.Hour, "closed program/shop:web")
	})
}

func TestPeerThatIsNeverAdmittedSilencesNothing(t *testing.T) {
	onStage(t, func(s *stage) {
		s.change(conditions{master: "n1", cutOff: "n3", isHealing: true})
		s.nodes["n3"].setProblems(withoutNode("db"))
		s.expect(problemDelay+meetingTime+soon, "open program/db")
	})
}

func TestHalfOfTheNodesCallProgramsOutOfReach(t *testing.T) {
	view := &cluster.View{}
	for _, nick := range []string{"n1", "n2"} {
		view.Instances = append(view.Instances, &cluster.InstanceView{Identity: cluster.Identity{Nick: nick}})
	}
	view.Instances[0].DownReason.Kind = cluster.WasLost
	view.Self = view.Instances[1]
	view.Self.State = cluster.InstanceRunning
	got := nodesOf(view).limitToKnown([]doctor.Problem{withoutNode("db")})[0].Headline()
	if want := "db is out of reach: n2 has no contact with n1"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestSecondIsolationSendsNothingAboutTheFirst(t *testing.T) {
	onStage(t, func(s *stage) {
		s.change(conditions{master: "n1", cutOff: "n3", offline: "n3"})
		s.nodes["n3"].setProblems(withoutNode("db"))
		s.expect(problemDelay + soon)
		s.change(conditions{master: "n1"})
		s.list()
		s.expect(meetingTime / 2)
		s.change(conditions{master: "n1", cutOff: "n3"})
		s.list()
		s.expect(time.Minute)
		s.change(conditions{master: "n1", startedAt: time.Now()})
		s.list()
		s.expect(time.Hour)
	})
}

func TestOutsiderReportsOnlyItself(t *testing.T) {
	onStage(t, func(s *stage) {
		s.list(failure(doctor.Degraded, "shop:web", ""))
		s.expect(time.Minute, "open program/shop:web")
		s.change(conditions{master: "n1", cutOff: "n3", outsider: "n3"})
		s.nodes["n3"].setProblems(withoutNode("db"), failure(doctor.Lost, "n1", ""), fullDisk)
		s.expect(time.Hour, "open "+fullDisk.Key())
	})
}

func TestLossEventsOfCutOffNode(t *testing.T) {
	for name, test := range map[string]struct {
		hasRestarted bool
		want         int
	}{
		"the link was cut":    {want: 0},
		"the peers were down": {hasRestarted: true, want: 2},
	} {
		t.Run(name, func(t *testing.T) {
			onStage(t, func(s *stage) {
				n3 := s.nodes["n3"]
				n3.restart(config.Notify{Name: "losses", URL: "http://chat.invalid", When: []string{config.NotifyNodeLost}})
				s.change(conditions{master: "n1", cutOff: "n3", offline: "n3"})
				for _, nick := range []string{"n1", "n2"} {
					n3.history.Add(history.Record{Kind: history.Master, Name: nick, Alarm: config.NotifyNodeLost})
				}
				time.Sleep(time.Minute)
				healed := conditions{master: "n1"}
				if test.hasRestarted {
					healed.startedAt = time.Now()
				}
				s.change(healed)
				time.Sleep(time.Hour)
				if got := s.countEvents(); got != test.want {
					t.Errorf("got %d events, want %d", got, test.want)
				}
				if found := n3.part.Load().failedReceivers(); len(found) > 0 {
					t.Errorf("doctor still says: %s", found[0].Problem)
				}
			})
		})
	}
}

func TestFailureEndsWhenAnotherNodeHasDelivered(t *testing.T) {
	onStage(t, func(s *stage) {
		n1 := s.nodes["n1"].part.Load()
		s.change(conditions{master: "n1", offline: "n1"})
		s.list(failure(doctor.Fatal, "db", "n1"))
		s.expect(headStart - time.Second)
		if len(n1.failedReceivers()) != 1 {
			t.Fatal("doctor does not report the failed delivery")
		}
		s.expect(soon, "open program/db")
		if found := n1.failedReceivers(); len(found) > 0 {
			t.Errorf("doctor still says: %s", found[0].Problem)
		}
	})
}
