package supervisor

import (
	"errors"
	"fmt"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/intent"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/event"
	"github.com/supvisors/supvisors/internal/supervisor/leftover"
)

func TestReplicaOrders(t *testing.T) {
	withReplicas(t, grouped("web linger 3;replicas=2"), nil, func(t *testing.T, w *replicaWorld) {
		ctx := t.Context()
		w.expectSeen("at the start", "offer []")
		for range 2 {
			w.must(w.AddReplica(ctx, ns("g:web"), 7, 0))
		}
		time.Sleep(time.Minute)
		w.expectSeen("add", "ADDED web_7")
		w.run(7)
		for range 2 {
			w.must(w.RemoveReplica(ctx, ns("g:web_7")))
		}
		if err := w.StartReplica(ctx, ns("g:web_7")); err == nil {
			t.Error("a replica that is being removed accepts a start")
		}
		time.Sleep(time.Minute)
		w.must(w.RemoveReplica(ctx, ns("g:web_7")))
		w.expectSeen("remove", "STOPPING web_7, STOPPED web_7, REMOVED web_7")

		w.run(1)
		w.must(w.RemoveReplica(ctx, ns("g:web_1")))
		w.run(1)
		time.Sleep(time.Minute)
		expectText(t, "added again during its removal", w.states(), "g:web_1 RUNNING")
	})
}

func TestReplicaWithoutCommand(t *testing.T) {
	withReplicas(t, grouped("web missing;replicas=1;startretries=0"), nil, func(t *testing.T, w *replicaWorld) {
		w.run(0)
		w.must(w.StartReplica(t.Context(), ns("g:web_0")))
		w.expectSeen("start", "STARTING web_0, BACKOFF web_0, FATAL web_0")
	})
}

func TestReplicaRequests(t *testing.T) {
	withReplicas(t, grouped("web run;replicas=2"), nil, func(t *testing.T, w *replicaWorld) {
		ctx := t.Context()
		w.run(0)
		w.must(w.StopProcess(ctx, byName, ns("g:web_1"), true))
		w.must(w.StartProcess(ctx, byName, ns("g:web"), true))
		w.expectSeen("other nodes", "request stop [g:web_1], request start [g:web]")
		if err := w.StartProcessArgs(ctx, byName, ns("g:web_1"), "-v", true); !errors.Is(err, ErrReplicaArgs) {
			t.Errorf("extra arguments: %v", err)
		}

		restart, done := ForRestart(ctx, byName)
		w.must(w.StopProcess(t.Context(), restart, ns("g:web_0"), true))
		w.must(w.StartProcess(t.Context(), restart, ns("g:web_0"), true))
		done()
		w.expectSeen("restart", "offer [web_0], STOPPING web_0, STOPPED web_0, STARTING web_0, RUNNING web_0, offer []")

		restart, done = ForRestart(ctx, byName)
		w.must(w.StopProcess(t.Context(), restart, ns("g:web_0"), true))
		w.must(w.StopProcess(ctx, byName, ns("g:web_0"), true))
		if err := w.StartProcess(t.Context(), restart, ns("g:web_0"), true); !errors.Is(err, errRestartCanceled) {
			t.Errorf("a restart after a later stop: %v", err)
		}
		done()
		w.expectSeen("stop", "offer [web_0], STOPPING web_0, STOPPED web_0, request stop [g:web_0], offer []")

		_, err := w.StartAll(ctx, byName, false)
		w.must(err)
		w.expectSeen("start all", "request start [g:web_0], STARTING web_0")
		w.must(w.StopProcess(ctx, fromCluster, ns("g:web_0"), true))
		w.expectSeen("stop by the cluster", "STOPPING web_0, STOPPED web_0")

		w.failure = errors.New("no Master")
		results, err := w.StopGroup(ctx, byName, "g", true)
		if err != nil || len(results) != 1 || results[0].Err != w.failure {
			t.Errorf("a stop that is not stored: %v, %v", results, err)
		}
	})
}

func TestDisableReplicas(t *testing.T) {
	withReplicas(t, grouped("web run;replicas=2"), nil, func(t *testing.T, w *replicaWorld) {
		for _, on := range []bool{true, false} {
			w.must(w.SetDisabled(t.Context(), "web", on))
			if got := w.ReplicatedPrograms()[0].IsDisabled; got != on {
				t.Errorf("IsDisabled is %v, want %v", got, on)
			}
		}
		w.run(0)
		w.must(w.SetDisabled(t.Context(), "web", true))
		w.must(w.StopProcess(t.Context(), byName, ns("g:web_0"), true))
		w.expectSeen("the stop is local", "offer [], STOPPING web_0, STOPPED web_0")
	})
}

func TestReplicatedJob(t *testing.T) {
	const yearly = "0 0 1 6 *"
	const job = "web exit 0 1;replicas=1;catch_up=true;schedule=" + yearly
	missRun := func(_ *config.Config, d *Deps) {
		missed := Job{Due: time.Now().Add(-time.Hour), Schedule: yearly}
		d.Jobs = &jobKeeper{Jobs: Jobs{Jobs: map[string]Job{"g:web_0": missed}}}
	}
	withReplicas(t, grouped(job), missRun, func(t *testing.T, w *replicaWorld) {
		ctx, name := t.Context(), ns("g:web_0")
		check := func(what string, wantSchedule bool, wantRuns uint64) {
			t.Helper()
			time.Sleep(time.Minute)
			if p := w.Counted()[0]; p.Info.NextRun.IsZero() == wantSchedule || p.Counts.Starts != wantRuns {
				t.Errorf("%s: the next run is %v, after %d runs", what, p.Info.NextRun, p.Counts.Starts)
			}
		}
		w.must(w.AddReplica(ctx, ns("g:web"), 0, 0))
		w.must(w.SetDisabled(ctx, "web", true))
		w.must(w.SetDisabled(ctx, "web", false))
		check("added", false, 0)
		w.must(w.StartReplica(ctx, name))
		check("catch_up", true, 1)
		w.must(w.StopProcess(ctx, byName, name, true))
		check("stopped", false, 1)
		_, err := w.StartAll(ctx, byName, true)
		w.must(err)
		check("start all", true, 1)
		w.must(w.StartProcess(ctx, byName, ns("g:web"), true))
		check("named start", true, 2)
		for how, apply := range updateMethods {
			w.configure(grouped(job + ";environment=HOW=" + how))
			w.must(apply(w))
			check(how, true, 0)
		}
	})
}

func TestDependencyOnReplicas(t *testing.T) {
	for _, name := range []string{"web", "g:web"} {
		programs := grouped("web run;replicas=2", "proxy linger 1;restart_with="+name)
		withReplicas(t, programs, nil, func(t *testing.T, w *replicaWorld) {
			w.run(0, 1)
			expectText(t, "local replicas", w.states(), "g:proxy STARTING, g:web_0 RUNNING, g:web_1 RUNNING")
			w.setWebState(process.Running)
			w.must(w.StopReplica(t.Context(), ns("g:web_1")))
			w.expectSeen("one replica stops", "RUNNING proxy, STOPPING web_1, STOPPED web_1")
			w.setWebState(process.Fatal)
			w.expectSeen("none is left", "STOPPING proxy, STOPPED proxy, STARTING proxy")
			w.setWebState(process.Running)
			w.take()
			_, err := w.StopAll(t.Context(), byName, true)
			w.must(err)
			w.expectSeen("stop order", "offer [web_0 web_1], STOPPING proxy, STOPPING web_0, "+
				"request stop [g:web_0 g:web_1], offer [], STOPPED proxy, STOPPED web_0")
			w.must(w.StartProcess(t.Context(), byName, ns("g:proxy"), true))
			w.expectSeen("a dependent starts no replica", "STARTING proxy, RUNNING proxy")
		})
	}
}

func TestReplicasInUpgrade(t *testing.T) {
	withReplicas(t, grouped("web linger 3;replicas=1"), nil, func(t *testing.T, w *replicaWorld) {
		w.run(0, 1, 2)
		w.must(w.AddReplica(t.Context(), ns("g:web"), 3, 0))
		w.must(w.RemoveReplica(t.Context(), ns("g:web_1")))
		restart, _ := ForRestart(t.Context(), byName)
		w.must(w.StopProcess(t.Context(), restart, ns("g:web_2"), false))
		w.upgrade(func() { w.take() })
		w.expectSeen("after the upgrade", "offer []")
		w.Supervisor.Start()
		w.run(4)
		time.Sleep(time.Minute)
		expectText(t, "states", w.states(), "g:web_0 RUNNING, g:web_2 RUNNING, g:web_3 STOPPED, g:web_4 RUNNING")
	})
}

func TestLeftoverReplicas(t *testing.T) {
	leave := func(cfg *config.Config, d *Deps) {
		cfg.Supervisord.Leftovers = config.KeepLeftovers
		spawner := d.Spawner.(*fakeSpawner)
		for i := range 2 {
			spec, err := cfg.Groups[0].Replicated[0].Spec(5+i, 20000+i)
			if err != nil {
				panic(err)
			}
			d.Leftovers = append(d.Leftovers, leftover.Child{
				Group: "g", Name: spec.Name, Program: "web", PID: firstPID + i, Port: 20000 + i,
				Section: config.Fingerprint(spec), Stop: spec.StopRules(),
			})
			spawner.children = append(spawner.children,
				&fakeChild{spawner: spawner, name: spec.Name, behaviour: []string{"linger", "3"}})
		}
		d.Leftovers[1].Section = "changed"
	}
	withReplicas(t, grouped("web run;replicas=1;port=auto"), leave, func(t *testing.T, w *replicaWorld) {
		expectText(t, "kept", w.states(), "g:web_5 RUNNING")
		expectText(t, "port", fmt.Sprint(w.Processes()[0].Spec.Replica.Port), "20000")
		w.must(w.AddReplica(t.Context(), ns("g:web"), 6, 20001))
		w.must(w.StartReplica(t.Context(), ns("g:web_6")))
		w.expectSeen("while the leftover stops", "offer [], ADDED web_6, offer [web_6]")
		time.Sleep(time.Minute)
		w.expectSeen("afterwards", "STARTING web_6, offer [], RUNNING web_6")
	})
}

func TestStopOfReplicaReportsCancelledStart(t *testing.T) {
	for _, options := range []string{"missing;startretries=0;retry_fatal=600", "run;autorestart=true;restart_delay=30"} {
		var willStart atomic.Bool
		report := func(info process.Info, spec *process.Spec) {
			willStart.Store(info.WillRetry(spec) || info.WillRestart(spec))
		}
		listen := func(_ *config.Config, d *Deps) {
			d.WaitChanged = report
			d.Notify = func(ev event.Event) {
				if changed, ok := ev.(event.StateChanged); ok {
					report(changed.Info, changed.Spec)
				}
			}
		}
		withReplicas(t, grouped("web "+options+";replicas=1"), listen, func(t *testing.T, w *replicaWorld) {
			w.run(0)
			_ = w.current.Load().all()[0].Signal(t.Context(), syscall.SIGKILL) // The FATAL replica has no child.
			time.Sleep(time.Second)
			if !willStart.Load() {
				t.Errorf("%s: no start is announced", w.states())
			}
			w.must(w.StopReplica(t.Context(), ns("g:web_0")))
			if willStart.Load() {
				t.Errorf("%s: a start is still announced after the stop", w.states())
			}
		})
	}
}

func TestStartAllRunsNoReplicatedTask(t *testing.T) {
	const programs = "[group:g]\nprograms=web\n[program:web]\ncommand=/bin/true\nreplicas=1\n" +
		"autostart=false\nautorestart=false\n"
	withReplicas(t, programs, nil, func(t *testing.T, w *replicaWorld) {
		w.must(w.AddReplica(t.Context(), ns("g:web"), 0, 0))
		if results, err := w.StartAll(t.Context(), intent.Command{}, false); err != nil || len(results) > 0 {
			t.Errorf("start all: got %v, %v, want no result", results, err)
		}
		if results, err := w.StartGroup(t.Context(), intent.Command{}, "g", false); err != nil || len(results) != 1 {
			t.Errorf("start g:*: got %v, %v, want the result of the task", results, err)
		}
	})
}
