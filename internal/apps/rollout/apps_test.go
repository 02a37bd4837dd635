package rollout

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

var shopApp = NewSubject(App, "shop")

func TestSimulationOfApps(t *testing.T) {
	for seed := *first; seed < *first+uint64(*seeds/4); seed++ {
		if w := playSubjects(seed, shopApp, NewSubject(App, "blog"), mainSet); w.fault != "" {
			t.Fatalf("-first %d: %s", seed, w.fault)
		}
	}
}

func (s *scenario) deployApp() {
	if _, err := s.order(s.host("n1"), shopApp, 1, ""); err != nil {
		s.t.Error(err)
	}
}

func TestAppLeavesOutLostNode(t *testing.T) {
	runScenarios(t, 3, func(s *scenario) {
		s.deployApp()
		s.until("n2:1")
		s.kill(s.host("n2"))
		r := s.want("n1", "done", "n1:1 n2:1 n3:1")
		if lines := strings.Join(r.ProgressLines(), "\n"); !strings.Contains(lines, "n2 was lost and is left out") {
			t.Errorf("the lost node is not named:\n%s", lines)
		}
		s.boot(s.host("n2"))
		s.run()
		s.checkIdle()
	})
}

func TestLeftOutNodeShowsNoProgress(t *testing.T) {
	r := Rollout{Phase: RolledBack, StartedNodes: 2, LeftOut: []string{"n2"}}
	r.Subject, r.Nodes, r.To = shopApp, []string{"n1", "n2"}, Version{Number: 1}
	if lines := strings.Join(r.ProgressLines(), "\n"); !strings.Contains(lines, "n1: changing") || strings.Contains(lines, "n2: ") {
		t.Errorf("want only the progress of n1:\n%s", lines)
	}
}

func TestFinalRolloutIsNotUndone(t *testing.T) {
	runScenarios(t, 3, func(s *scenario) {
		s.deployApp()
		s.run()
		s.deployApp()
		last := s.want("n1", "done", "n1:1 n2:1 n3:1 n1:2 n2:2 n3:2")
		s.bad[last.From.Sum] = "n2"
		s.changes = nil
		master := s.host("n1")
		back := Request{Subject: shopApp, To: last.From, Nodes: last.Nodes, ReusesVersion: true, IsFinal: true}
		if _, err := master.core.Start(back, Epoch(master.core.Saved().Rollouts, shopApp), time.Now()); err != nil {
			t.Fatal(err)
		}
		s.applyEffects(master)
		s.want("n1", Degraded, "n1:1 n2:1 n3:1 n2:2 n2:1")
		s.checkIdle()
	})
}

func TestAfterCommandRunsOnceAndDegrades(t *testing.T) {
	runScenarios(t, 3, func(s *scenario) {
		runs := 0
		s.decide = func(task Task, o *Outcome) {
			if task.Action == RunAfter {
				runs++
				o.Err = errors.New("cold cache")
			}
		}
		s.deployApp()
		r := s.want("n1", Degraded, "n1:1 n2:1 n3:1")
		lines := r.ProgressLines()
		if runs != 1 || !strings.Contains(strings.Join(lines, "\n"), "cold cache") {
			t.Errorf("after ran %d times, want once, with its failure in %q", runs, lines)
		}
		if last := lines[len(lines)-1]; !strings.Contains(last, "in use, but the after command has failed") {
			t.Errorf("the result is %q", last)
		}
	})
}

func TestLeftFilesDegrade(t *testing.T) {
	for _, failing := range [][]string{nil, {"n3: worker is FATAL"}} {
		runScenarios(t, 3, func(s *scenario) {
			s.decide = func(task Task, o *Outcome) {
				switch task.Action {
				case Confirm:
					o.Failing = failing
				case Commit:
					o.Failing, o.LeftFiles = []string{"db.json"}, []string{"db.json"}
				}
			}
			s.deployApp()
			r := s.want("n1", Degraded, "n1:1 n2:1 n3:1")
			lines := r.ProgressLines()
			last := lines[len(lines)-1]
			if !strings.Contains(last, "has written during the deploy:\ndb.json") ||
				strings.Contains(last, "some processes") != (failing != nil) {
				t.Errorf("with the failures %q, the result is %q", failing, last)
			}
		})
	}
}

func TestAppWaitsForPortsOfRunningRollout(t *testing.T) {
	move := func(from, to int) Request {
		return Request{Subject: shopApp, Replicas: []cluster.ReplicaChange{{
			Before: &process.ReplicaOptions{Count: 2, Port: from},
			After:  &process.ReplicaOptions{Count: 2, Port: to},
		}}}
	}
	for _, tt := range []struct {
		name     string
		phase    Phase
		request  Request
		wantBusy bool
	}{
		{name: "its new ports", phase: Preparing, request: move(0, 9001), wantBusy: true},
		{name: "the ports of its rollback", phase: Changing, request: move(0, 7999), wantBusy: true},
		{name: "other ports", phase: Changing, request: move(0, 9002)},
		{name: "the same ports on other nodes", phase: Changing, request: move(8000, 8000)},
		{name: "it has ended", phase: RolledBack, request: move(0, 9001)},
	} {
		err := checkPortsBusy([]Rollout{{Request: move(8000, 9000), Phase: tt.phase}}, tt.request)
		if _, isBusy := errors.AsType[*BusyError](err); isBusy != tt.wantBusy {
			t.Errorf("%s: got %v, want busy: %t", tt.name, err, tt.wantBusy)
		}
	}
}

func TestVersionsInheritSafeModes(t *testing.T) {
	for _, test := range []struct {
		from Version
		want bool
	}{
		{want: true},
		{from: Version{Number: 1, App: AppVersion{HasSafeModes: true}}, want: true},
		{from: Version{Number: 1}, want: false},
	} {
		r := Rollout{From: test.from}
		r.numberAppVersion()
		if got := r.To.App.HasSafeModes; got != test.want {
			t.Errorf("the version after %+v has safe modes: got %t, want %t", test.from, got, test.want)
		}
	}
}
