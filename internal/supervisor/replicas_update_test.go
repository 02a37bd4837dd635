package supervisor

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/process"
)

// updateMethods holds the ways to apply the loaded configuration to the group g.
var updateMethods = map[string]func(*replicaWorld) error{
	"update": func(w *replicaWorld) error { return w.UpdateGroup(w.t.Context(), "g", func() {}) },
	"roll": func(w *replicaWorld) error {
		results, err := w.RollGroup(w.t.Context(), w.t.Context(), "g")
		for _, result := range results {
			err = errors.Join(err, result.Err)
		}
		return err
	},
	"trial": func(w *replicaWorld) error {
		trial := w.NewTrial(w.t.Context(), TrialConfig{})
		defer trial.Close()
		trial.Update(allGroups)
		return trial.Soak(w.t.Context(), soak)
	},
}

// forEachUpdateMethod runs f once for each method. update applies other programs, and waits until all is quiet.
func forEachUpdateMethod(t *testing.T, programs string, f func(t *testing.T, w *replicaWorld, update func(string))) {
	for how, apply := range updateMethods {
		t.Run(how, func(t *testing.T) {
			withReplicas(t, programs, nil, func(t *testing.T, w *replicaWorld) {
				f(t, w, func(programs string) {
					t.Helper()
					expect(t, "changed groups", w.configure(programs), []string{"g"})
					w.must(apply(w))
					time.Sleep(time.Minute)
					expect(t, "changed groups after the update", w.Changes(w.Loaded()).Changed, nil)
				})
			})
		})
	}
}

func TestUpdateReplicas(t *testing.T) {
	const dropped = "offer [web_4], STOPPING web_4, STOPPED web_4, REMOVED web_4, "
	for name, tt := range map[string]struct{ before, after, seen string }{
		"count": {before: "run;replicas=1", after: "run;replicas=3;max_per_node=2", seen: "offer []"},
		"command": {before: "run;replicas=1", after: "run 2;replicas=1",
			seen: dropped + "offer [web_4], ADDED web_4, STARTING web_4, offer [], RUNNING web_4"},
		"fatal": {before: "missing;replicas=1;startretries=0", after: "run;replicas=1",
			seen: "offer [web_4], REMOVED web_4, offer [web_4], ADDED web_4, STARTING web_4, offer [], RUNNING web_4"},
		"to all": {before: "run;replicas=1", after: "run;replicas=all", seen: dropped + "offer [web_4], offer []"},
		"to auto": {before: "run;replicas=1", after: "run;replicas=1;port=auto",
			seen: dropped + "offer [web_4], offer []"},
		"to plain": {before: "run;replicas=1", after: "run",
			seen: dropped + "withdraw, ADDED web, STARTING web, RUNNING web"},
	} {
		t.Run(name, func(t *testing.T) {
			forEachUpdateMethod(t, grouped("web "+tt.before), func(t *testing.T, w *replicaWorld, update func(string)) {
				w.run(4)
				update(grouped("web " + tt.after))
				w.expectSeen("events", tt.seen)
			})
		})
	}
}

func TestProgramGainsReplicas(t *testing.T) {
	forEachUpdateMethod(t, grouped("web run"), func(t *testing.T, w *replicaWorld, update func(string)) {
		w.run()
		update(grouped("a run;autostart=false", "web run;replicas=all"))
		if seen := w.take(); strings.Count(seen, "offer") != 1 || !strings.Contains(seen, "REMOVED web, offer []") {
			t.Errorf("the program is not offered just when its plain process is gone: %s", seen)
		}
		w.run(0)
		update(grouped("web run"))
		expectText(t, "states", w.states(), "g:web RUNNING")
	})
}

func TestOrdersDuringUpdate(t *testing.T) {
	forEachUpdateMethod(t, grouped("web linger 3;replicas=9"), func(t *testing.T, w *replicaWorld, update func(string)) {
		ctx := t.Context()
		w.run(0, 1, 2)
		w.must(w.AddReplica(ctx, ns("g:web"), 3, 0))
		w.must(w.AddReplica(ctx, ns("g:web"), 4, 0))
		time.AfterFunc(time.Second, func() {
			w.must(w.RemoveReplica(ctx, ns("g:web_0")))
			w.must(w.StopReplica(ctx, ns("g:web_1")))
			w.must(w.StartReplica(ctx, ns("g:web_3")))
			w.must(w.AddReplica(ctx, ns("g:web"), 5, 0))
			w.must(w.StartReplica(ctx, ns("g:web_5")))
		})
		update(grouped("web run;replicas=9"))
		expectText(t, "states", w.states(),
			"g:web_1 STOPPED, g:web_2 RUNNING, g:web_3 RUNNING, g:web_4 STOPPED, g:web_5 RUNNING")
		expect(t, "reserved", w.ReplicatedPrograms()[0].Replacing, nil)
	})
}

func TestAddDuringConversion(t *testing.T) {
	forEachUpdateMethod(t, grouped("web linger 3;replicas=2"), func(t *testing.T, w *replicaWorld, update func(string)) {
		w.run(0)
		time.AfterFunc(time.Second, func() {
			if err := w.AddReplica(t.Context(), ns("g:web"), 1, 0); err == nil {
				t.Error("a program that is losing its replicas accepts another")
			}
		})
		update(grouped("web run"))
		expectText(t, "states", w.states(), "g:web RUNNING")
	})
}

func TestAbandonedUpdateRestartsReplica(t *testing.T) {
	withReplicas(t, grouped("web linger 3;replicas=1"), nil, func(t *testing.T, w *replicaWorld) {
		w.run(0)
		w.configure(grouped("web run;replicas=1"))
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if err := w.UpdateGroup(ctx, "g", func() {}); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("update: %v", err)
		}
		time.Sleep(time.Minute)
		w.expectSeen("events", "offer [web_0], STOPPING web_0, STOPPED web_0, STARTING web_0, offer [], RUNNING web_0")
	})
}

func TestRereadOfReplicas(t *testing.T) {
	programs := grouped("web run;replicas=3")
	withReplicas(t, programs, nil, func(t *testing.T, w *replicaWorld) {
		w.run(10, 2)
		expect(t, "changed groups", w.configure(programs), nil)
		if got, want := w.ReplicatedPrograms()[0].ReadAt, time.Now().UnixMicro(); got != want {
			t.Errorf("ReadAt is %d, want %d", got, want)
		}
		for after, want := range map[string][]string{
			"web run;replicas=4":   {"change g:web [replicas] false"},
			"web run 2;replicas=3": {"restart g:web_10 [command] true", "restart g:web_2 [command] true"},
			"api run;replicas=3":   {"remove g:web_10 [] false", "remove g:web_2 [] false", "add g:api [] false"},
		} {
			w.configure(grouped(after))
			plan, err := w.Plan(w.Loaded())
			w.must(err)
			var got []string
			for _, p := range plan {
				got = append(got, fmt.Sprintf("%s %s %v %v", p.Action, p.Namespec, p.Options, p.Starts))
			}
			expect(t, after, got, want)
		}
	})
}

func TestTrialRestartsReplicas(t *testing.T) {
	withReplicas(t, grouped("web linger 1;replicas=2"), nil, func(t *testing.T, w *replicaWorld) {
		w.run(0, 1)
		trial := w.trial(t.Context(), TrialConfig{})
		trial.Restart(func(*process.Spec) bool { return true }, false)
		const one = "offer [web_0], STOPPING web_0, STOPPED web_0, STARTING web_0, offer [], RUNNING web_0"
		w.expectSeen("events", one+", "+strings.ReplaceAll(one, "0", "1"))
		w.must(w.RemoveReplica(t.Context(), ns("g:web_0")))
		w.must(w.StopProcess(t.Context(), byName, ns("g:web_1"), true))
		w.must(trial.Soak(t.Context(), soak))
		expectText(t, "left", fmt.Sprint(trial.Result().Left), "[g:web_1 was stopped on request, and stays stopped]")
	})
}

func TestTrialOfBadReplicas(t *testing.T) {
	withReplicas(t, grouped("web run;replicas=2"), nil, func(t *testing.T, w *replicaWorld) {
		w.run(0, 1)
		w.configure(grouped("web exit 1 0;replicas=2;startretries=0"))
		if err := updateMethods["trial"](w); err == nil {
			t.Error("a replica that cannot start passes the trial")
		}
		expectText(t, "states", w.states(), "g:web_0 FATAL, g:web_1 RUNNING")
		w.configure(grouped("web run;replicas=2"))
		w.must(updateMethods["trial"](w))
		expectText(t, "states after the rollback", w.states(), "g:web_0 RUNNING, g:web_1 RUNNING")
		w.configure(grouped("web exit 0 5;replicas=2;autorestart=false"))
		expectText(t, "an expected exit", fmt.Sprint(updateMethods["trial"](w)), "g:web_0 is EXITED")
	})
}
