package supervisor

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/intent"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/event"
)

func allSpecs(*process.Spec) bool { return true }

// summarize returns the lists of a result that are not empty, without the name of the group g.
func summarize(r TrialResult) string {
	var left []string
	for _, l := range r.Left {
		left = append(left, l.Namespec.Process+":"+string(l.Reason))
	}
	var failing []process.Namespec
	for _, f := range r.Failing {
		failing = append(failing, f.Info.Namespec())
	}
	text := fmt.Sprintf("restarted%v started%v judged%v added%v removed%v left%v failing%v",
		r.Restarted, r.Started, r.Checked, r.Added, r.Removed, left, failing)
	for _, label := range []string{"restarted", "started", "judged", "added", "removed", "left", "failing"} {
		text = strings.Replace(text, label+"[]", "", 1)
	}
	return strings.Join(strings.Fields(strings.ReplaceAll(text, "g:", "")), " ")
}

// spawned returns the names of the processes that have been spawned since the last call, in their order.
func (w *world) spawned() string {
	var names []string
	for _, line := range w.spawner.take() {
		if words := strings.Fields(line); words[1] == "spawn" {
			names = append(names, words[2])
		}
	}
	return strings.Join(names, " ")
}

// request carries out requests of a user, such as "stop a", and lets two seconds pass after each.
func (w *world) request(requests ...string) {
	for _, request := range requests {
		verb, name, _ := strings.Cut(request, " ")
		do := map[string]func(context.Context, intent.Command, process.Namespec, bool) error{
			"start": w.StartProcess, "stop": w.StopProcess}
		_ = do[verb](w.t.Context(), byName, ns("g:"+name), false) // The tests look at the states.
		time.Sleep(2 * time.Second)
	}
}

func TestTrialChoosesProcesses(t *testing.T) {
	const fails, off, once = " exit 1 0;startretries=0", ";autostart=false", ";autorestart=false;startsecs=0"
	ran := func(name string) map[process.Namespec]bool { return map[process.Namespec]bool{ns(name): true} }
	for name, tt := range map[string]struct {
		before, after string // after is empty for a release, which keeps the configuration.
		requests      []string
		cfg           TrialConfig
		spawned       string
		result, err   string
	}{
		"release: dependencies first, each process once": {
			before:  grouped("web run;restart_with=php", "php run"),
			spawned: "php web", result: "restarted[php web] judged[php web]",
		},
		"release: a stopped process stays stopped": {
			before: grouped("a run"), requests: []string{"stop a"}, result: "left[a:stopped]",
		},
		"release: a FATAL process is tolerated": {
			before: grouped("a" + fails), spawned: "a", result: "started[a] judged[a] failing[a]",
		},
		"release: a FATAL process that a user has stopped": {
			before: grouped("a" + fails), requests: []string{"stop a"}, result: "left[a:stopped]",
		},
		"release: a FATAL process on a drained node": {
			before: grouped("a" + fails), cfg: TrialConfig{Drained: isDrained}, result: "left[a:drained]",
		},
		"release: a managed process only where it is up": {
			before: grouped("moved1"+fails, "moved2 run"), cfg: TrialConfig{Ran: ran("g:moved1")},
			spawned: "moved2", result: "restarted[moved2] judged[moved2]",
		},
		"release: manual tasks": {
			before:   grouped("a exit 1 0.5"+off+once, "b run"+off+once),
			requests: []string{"start a", "start b"}, result: "left[a:ended_task b:running_task]",
		},
		"release: a running job": {
			before:   grouped("a run;schedule=@every 1h"),
			requests: []string{"start a"}, result: "left[a:running_job]",
		},
		"release: a finished one-shot program": {before: grouped("a exit 0 0.5" + once)},
		"release: a STARTING process counts": {
			before:  grouped("a exit 1 8;startsecs=5;autorestart=false"),
			spawned: "a", result: "restarted[a] judged[a]", err: "g:a is EXITED",
		},
		"release: a stopped dependency": {
			before: grouped("web run;depends_on=db", "db run"), requests: []string{"stop db"},
			result: "left[db:stopped]",
			err:    "g:web cannot be restarted, because it depends on g:db, which is stopped. Start g:db, or stop g:web",
		},
		"rollback: an EXITED process starts again": {
			before: grouped("a exit 0 1.5"), cfg: TrialConfig{Lenient: true, Ran: ran("g:a")},
			spawned: "a", result: "started[a] judged[a]", err: "g:a is EXITED",
		},
		"rollback: a manual task that has ended does not": {
			before: grouped("a exit 0 0.5" + off + once), requests: []string{"start a"},
			cfg: TrialConfig{Lenient: true, Ran: ran("g:a")},
		},
		"set: dependencies first, each process once": {
			before:  grouped("web run;restart_with=php", "php run"),
			after:   grouped("web run 2;restart_with=php", "php run 2"),
			spawned: "php web",
			result:  "restarted[php web] judged[php web]",
		},
		"set: an unchanged process with restart_with is judged": {
			before:  grouped("web run;restart_with=php", "php run"),
			after:   grouped("web run;restart_with=php", "php run 2"),
			spawned: "php web",
			result:  "restarted[php web] judged[php web]",
		},
		"set: a stopped process stays stopped": {
			before:   grouped("a run"),
			after:    grouped("a run 2"),
			requests: []string{"stop a"},
			result:   "left[a:stopped]",
		},
		"set: a stopped program stays stopped under new names": {
			before: grouped("a run"), after: grouped("a run;numprocs=2;process_name=a%(process_num)d"),
			requests: []string{"stop a"}, result: "left[a0:stopped a1:stopped]",
		},
		"set: a process that a user has started runs on": {
			before: grouped("a run" + off), after: grouped("a run 2" + off), requests: []string{"start a"},
			spawned: "a", result: "restarted[a] judged[a]",
		},
		"set: a manual task is not repeated": {
			before:   grouped("a run" + off + once),
			after:    grouped("a run 2" + off + once),
			requests: []string{"start a"},
			result:   "left[a:ended_task]",
		},
		"set: managed processes are left to the Master": {
			before: grouped("moved1 run", "moved2 run"), after: grouped("moved2 run 2", "moved3 run"),
			spawned: "moved2", result: "restarted[moved2] judged[moved2] added[moved3] removed[moved1]",
		},
		"set: a new process on a drained node": {
			after: grouped("a run"), cfg: TrialConfig{Drained: isDrained}, result: "left[a:drained]",
		},
		"set: a new one-shot program may exit": {
			after: grouped("a exit 0 2" + once), spawned: "a", result: "started[a] judged[a]",
		},
		"set: a new service may not": {
			after: grouped("a exit 0 2"), spawned: "a", result: "started[a] judged[a]", err: "g:a is EXITED",
		},
	} {
		t.Run(name, func(t *testing.T) {
			changeTo(t, tt.before, tt.after, func(t *testing.T, w *world) {
				w.request(tt.requests...)
				w.spawned()
				trial := w.trial(t.Context(), tt.cfg)
				if tt.after == "" {
					trial.Restart(allSpecs, false)
				} else {
					trial.Update(allGroups)
				}
				expectText(t, "error", errorText(trial.Soak(t.Context(), soak)), tt.err)
				expectText(t, "spawned", w.spawned(), tt.spawned)
				expectText(t, "result", summarize(trial.Result()), tt.result)
			})
		})
	}
}

func isDrained() bool { return true }

func errorText(err error) string {
	if err == nil {
		return ""
	}
	return err.Error()
}

func TestTrialAwaitsAliveCheck(t *testing.T) {
	for name, tt := range map[string]struct {
		check, err string
		took       time.Duration
	}{
		"passes at once": {check: "exit 0 0", took: time.Second},
		"never passes": {
			check: "exit 1 0", took: 31 * time.Second,
			err: "g:a is RUNNING, but it was not alive: exit 1 0: exit status 1",
		},
		"never passes, and is rarely run": {
			check: "exit 1 0;alive_period=86400;alive_timeout=5", took: startLimit + 6*time.Second,
			err: "g:a is RUNNING, but its alive_check has not passed within 10m5s: exit 1 0: exit status 1",
		},
	} {
		t.Run(name, func(t *testing.T) {
			changeTo(t, grouped("a run"), grouped("a run;alive_check="+tt.check), func(t *testing.T, w *world) {
				began, trial := time.Now(), w.trial(t.Context(), TrialConfig{})
				trial.Update(allGroups)
				expectText(t, "error", errorText(trial.Soak(t.Context(), 0)), tt.err)
				expectText(t, "duration", time.Since(began).Round(time.Second).String(), tt.took.String())
			})
		})
	}
}

func TestTrialWatchesUntilClose(t *testing.T) {
	changeTo(t, grouped("a exit 0 30"), "", func(t *testing.T, w *world) {
		trial := w.trial(t.Context(), TrialConfig{})
		trial.Restart(allSpecs, false)
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if err := trial.Soak(ctx, soak); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("the cancelled soak returned %v, want %v", err, context.DeadlineExceeded)
		}
		expectText(t, "error of the soak", errorText(trial.Soak(t.Context(), soak)), "")
		<-trial.Failed()
		expectText(t, "later error", errorText(trial.Err()), "g:a is EXITED")

		// The process has turned out to be a service, so the next release starts it although it has exited as expected.
		next := w.trial(t.Context(), TrialConfig{})
		next.Restart(allSpecs, false)
		expectText(t, "next release", summarize(next.Result()), "started[a] judged[a]")
	})
}

func TestTrialIncludesStartedProcesses(t *testing.T) {
	const off = ";autostart=false;autorestart=false"
	changeTo(t, grouped("moved1 run"+off, "moved2 exit 1 5"+off, "moved3 run"+off), "", func(t *testing.T, w *world) {
		trial := w.trial(t.Context(), TrialConfig{})
		w.request("start moved1", "start moved2")
		for _, want := range []time.Duration{soak, 0} {
			began := time.Now()
			trial.Include(allSpecs, func(name process.Namespec) bool { return name.Process == "moved2" })
			expectText(t, "error", errorText(trial.Soak(t.Context(), soak)), "")
			expectText(t, "duration", time.Since(began).String(), want.String())
		}
		expectText(t, "result", summarize(trial.Result()),
			"started[moved1 moved2] judged[moved1 moved2] failing[moved2]")
	})
}

func TestTrialFollowsChangesDuringSoak(t *testing.T) {
	update := func(w *world) {
		if err := w.UpdateGroup(w.t.Context(), "g", func() {}); err != nil {
			w.t.Error(err)
		}
	}
	const web = "web run;restart_with=php"
	for name, tt := range map[string]struct {
		after       string
		do          func(*world)
		result, err string
	}{
		"a restart by a user": {do: func(w *world) { w.request("stop php", "start php") }, result: "judged[php web]"},
		"a stop by a user":    {do: func(w *world) { w.request("stop php") }, result: "left[php:stopped web:stopped]"},
		"an update":           {after: grouped(web, "php run 2"), do: update, result: "judged[php web]"},
		"an update that fails later": {
			after: grouped(web, "php exit 1 9"), do: update, result: "judged[php web]", err: "g:php is EXITED",
		},
	} {
		t.Run(name, func(t *testing.T) {
			changeTo(t, grouped(web, "php run"), tt.after, func(t *testing.T, w *world) {
				trial := w.trial(t.Context(), TrialConfig{})
				trial.Restart(allSpecs, false)
				time.AfterFunc(3*time.Second, func() { tt.do(w) })
				expectText(t, "error", errorText(trial.Soak(t.Context(), soak)), tt.err)
				expectText(t, "result", summarize(trial.Result()), "restarted[php web] "+tt.result)
			})
		})
	}
}

// trialKinds has the two ways in which a trial replaces processes.
var trialKinds = map[string]func(*Trial){
	"release": func(trial *Trial) { trial.Restart(allSpecs, false) },
	"set":     func(trial *Trial) { trial.Update(allGroups) },
}

func TestStopDuringReplacementWins(t *testing.T) {
	for kind, change := range trialKinds {
		for _, name := range []string{"a", "moved"} {
			t.Run(kind+" "+name, func(t *testing.T) {
				changeTo(t, grouped(name+" linger 5"), grouped(name+" run"), func(t *testing.T, w *world) {
					w.spawned()
					time.AfterFunc(time.Second, func() { w.request("stop " + name) })
					trial := w.trial(t.Context(), TrialConfig{})
					change(trial)
					expectText(t, "error", errorText(trial.Soak(t.Context(), soak)), "")
					expectText(t, "spawned", w.spawned(), "")
					want := []LeftAlone{{Namespec: ns("g:" + name), Reason: LeftStopped}}
					if got := trial.Result().Left; !slices.Equal(got, want) {
						t.Errorf("left alone: got %v, want %v", got, want)
					}
					if info := w.Processes()[0].Info; info.Again {
						t.Errorf("%s still shows as restarting", name)
					}
				})
			})
		}
	}
}

func TestReplacedProcessShowsAsRestarting(t *testing.T) {
	for kind, change := range trialKinds {
		t.Run(kind, func(t *testing.T) {
			changeTo(t, grouped("moved linger 2", "b run"), grouped("moved run", "b run"),
				func(t *testing.T, w *world) {
					w.told = nil
					change(w.trial(t.Context(), TrialConfig{}))
					w.events()
					for _, ev := range w.told {
						var info process.Info
						switch ev := ev.(type) {
						case event.StateChanged:
							info = ev.Info
						case event.ProcessAdded:
							info = ev.Info
						}
						if info.Name == "moved" && !info.State.IsRunning() && !info.Again {
							t.Errorf("%s does not show that a start follows", short(ev))
						}
					}
				})
		})
	}
}

func TestStopOutlastsSets(t *testing.T) {
	inWorldOfFile(t, grouped("a run", "b run"), func(t *testing.T, w *world, configure func(string)) {
		memory := &keeper{}
		w.desired = loadDesired(memory)
		w.Start()
		w.request("stop a")
		apply := func(cfg TrialConfig, programs ...string) {
			configure(grouped(programs...))
			if _, err := w.Reread(); err != nil {
				t.Fatal(err)
			}
			w.trial(t.Context(), cfg).Update(allGroups)
		}
		apply(TrialConfig{}, "a run 2", "b run")
		apply(TrialConfig{}, "a run 3", "b run")
		apply(TrialConfig{}, "b run")
		apply(TrialConfig{Lenient: true}, "a run 3", "b run")
		expectText(t, "states", w.states(), "g:a STOPPED, g:b RUNNING")
		if desired, saved := memory.Processes["g:a"]; !saved || desired.Run {
			t.Errorf("restore_state has %+v, want a stop of g:a", memory.Processes)
		}
	})
}

// A configuration change stops web early, because web has restart_with=php. If php then fails, the old web must
// not stay stopped.
func TestFailedSetResumesDependents(t *testing.T) {
	before, after := grouped("web run;restart_with=php", "php run"), grouped("web run 2;restart_with=php",
		"php missing")
	inWorldOfFile(t, before, func(t *testing.T, w *world, configure func(string)) {
		w.Start()
		time.Sleep(3 * time.Second)
		ran := map[process.Namespec]bool{ns("g:web"): true, ns("g:php"): true}
		for _, step := range []struct {
			programs string
			cfg      TrialConfig
			err      string
		}{{programs: after, err: "g:php is BACKOFF"}, {programs: before, cfg: TrialConfig{Lenient: true, Ran: ran}}} {
			configure(step.programs)
			if _, err := w.Reread(); err != nil {
				t.Fatal(err)
			}
			trial := w.trial(t.Context(), step.cfg)
			trial.Update(allGroups)
			expectText(t, "error", errorText(trial.Soak(t.Context(), soak)), step.err)
		}
		expectText(t, "states", w.states(), "g:php RUNNING, g:web RUNNING")
	})
}

func TestTrialAcceptsRecycling(t *testing.T) {
	const exited = "g:a is EXITED"
	for name, tt := range map[string]struct {
		before, after string
		isLenient     bool
		err           string
	}{
		"as before":           {before: "exit 0 4", after: "exit 0 3"},
		"with a health check": {before: "exit 0 4", after: "exit 0 3;alive_check=exit 0 0"},
		"failing check":       {before: "exit 0 4", after: "exit 0 3;alive_check=exit 1 0", err: exited},
		"no earlier exit":     {before: "run", after: "exit 0 3", err: exited},
		"earlier crash":       {before: "exit 1 4", after: "exit 0 3", err: exited},
		"crash":               {before: "exit 0 4", after: "exit 1 3", err: exited},
		"much shorter run":    {before: "exit 0 20", after: "exit 0 3", err: exited},
		"rollback":            {before: "run", after: "exit 0 3", isLenient: true},
	} {
		t.Run(name, func(t *testing.T) {
			worker := func(command string) string { return grouped("a " + command + ";autorestart=true") }
			changeTo(t, worker(tt.before), worker(tt.after), func(t *testing.T, w *world) {
				time.Sleep(32 * time.Second)
				cfg := TrialConfig{Lenient: tt.isLenient, Ran: map[process.Namespec]bool{ns("g:a"): tt.isLenient}}
				began, trial := time.Now(), w.trial(t.Context(), cfg)
				trial.Update(allGroups)
				expectText(t, "error", errorText(trial.Soak(t.Context(), soak)), tt.err)
				if took := time.Since(began); took > soak+3*time.Second {
					t.Errorf("the trial took %v, although the soak is %v", took, soak)
				}
			})
		})
	}
}
