package supervisor

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/process"
)

func TestTrialChangesReplicasInBatches(t *testing.T) {
	changes := map[string]func(*Trial){
		"update":  func(trial *Trial) { trial.Update(allGroups) },
		"restart": func(trial *Trial) { trial.Restart(isReplica, false) },
	}
	for name, change := range changes {
		t.Run(name, func(t *testing.T) {
			withReplicas(t, grouped("web run;replicas=4"), nil, func(t *testing.T, w *replicaWorld) {
				w.budget = 2
				w.run(0, 1, 2, 3)
				w.must(w.StopReplica(t.Context(), ns("g:web_1")))
				time.Sleep(time.Minute)
				w.configure(grouped("web run 2;replicas=4"))
				w.take()
				trial := w.NewTrial(t.Context(), TrialConfig{})
				defer trial.Close()
				change(trial)
				w.must(trial.Soak(t.Context(), soak))
				seen := regexp.MustCompile("STOPPING|RUNNING").FindAllString(w.take(), -1)
				expectText(t, "events", strings.Join(seen, " "), "STOPPING STOPPING RUNNING RUNNING STOPPING RUNNING")
				expectText(t, "states", w.states(), "g:web_0 RUNNING, g:web_1 STOPPED, g:web_2 RUNNING, g:web_3 RUNNING")
			})
		})
	}
}

func TestTrialKeepsServingReplicasAfterFailure(t *testing.T) {
	for _, isLenient := range []bool{false, true} {
		withReplicas(t, grouped("web run;replicas=2"), nil, func(t *testing.T, w *replicaWorld) {
			w.run(0, 1)
			w.configure(grouped("web missing;replicas=2;startretries=0"))
			ran := map[process.Namespec]bool{ns("g:web_0"): true, ns("g:web_1"): true}
			trial := w.NewTrial(t.Context(), TrialConfig{Lenient: isLenient, Ran: ran})
			defer trial.Close()
			trial.Update(allGroups)
			if trial.Soak(t.Context(), soak) == nil {
				t.Error("the trial succeeds")
			}
			time.Sleep(time.Minute)
			expectText(t, "states", w.states(), "g:web_0 FATAL, g:web_1 RUNNING")
		})
	}
}

func TestSparedReplicaIsPublishedUntilReplaced(t *testing.T) {
	withReplicas(t, grouped("web run;replicas=2"), nil, func(t *testing.T, w *replicaWorld) {
		spared := func() string { return strings.Join(w.ReplicatedPrograms()[0].Spared, " ") }
		w.run(0, 1)
		w.configure(grouped("web missing;replicas=2;startretries=0"))
		cfg := TrialConfig{Lenient: true, Ran: map[process.Namespec]bool{ns("g:web_0"): true, ns("g:web_1"): true}}
		failed := w.NewTrial(t.Context(), cfg)
		failed.Update(allGroups)
		failed.Close()
		expectText(t, "spared", spared(), "web_1")

		w.configure(grouped("web run 2;replicas=2"))
		pid := w.current.Load().all()[1].PID()
		retry := w.NewTrial(t.Context(), cfg)
		defer retry.Close()
		retry.ReplaceSpared(ns("g:web_1"))
		w.must(retry.Soak(t.Context(), 0))
		expectText(t, "spared", spared(), "")
		expectText(t, "states", w.states(), "g:web_0 FATAL, g:web_1 RUNNING")
		if w.current.Load().all()[1].PID() == pid {
			t.Error("web_1 has kept its child")
		}
	})
}

func TestLenientTrialSparesSurplusReplicas(t *testing.T) {
	withReplicas(t, grouped("web run;replicas=3"), nil, func(t *testing.T, w *replicaWorld) {
		spared := func() string { return strings.Join(w.ReplicatedPrograms()[0].Spared, " ") }
		w.run(0, 1, 2)
		w.configure(grouped("web run 2;replicas=1"))
		trial := w.NewTrial(t.Context(), TrialConfig{Lenient: true})
		defer trial.Close()
		trial.SkipSurplus(func(spec *process.Spec) bool { return spec.Index > 0 })
		trial.Update(allGroups)
		expectText(t, "spared", spared(), "web_1 web_2")

		w.must(w.RemoveReplica(t.Context(), ns("g:web_2")))
		time.Sleep(time.Minute)
		expectText(t, "spared after the removal", spared(), "web_1")
		trial.ReplaceSpared(ns("g:web_1"))
		expectText(t, "spared after the replacement", spared(), "")
	})
}
