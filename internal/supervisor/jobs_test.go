package supervisor

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/event"
)

// jobKeeper is an in-memory JobStore that counts its saves.
type jobKeeper struct {
	mu sync.Mutex // mu guards the fields while a Supervisor runs.
	Jobs
	saved int
}

func (k *jobKeeper) LoadJobs() Jobs {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.Jobs
}

func (k *jobKeeper) SaveJobs(j Jobs) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.Jobs = j
	k.saved++
}

// job returns a group of one process that runs by a schedule.
func job(name, command, schedule string, change ...func(*process.Spec)) config.Group {
	return program(name, command, append([]func(*process.Spec){func(s *process.Spec) {
		s.Schedule, s.Autostart, s.Autorestart, s.StartSecs = schedule, false, process.RestartNever, 0
	}}, change...)...)
}

func catchUp(s *process.Spec) { s.CatchUp = true }

// TestStopBetweenRuns stops idle jobs through each stop method. No call may wait for a run that has already
// ended.
func TestStopBetweenRuns(t *testing.T) {
	result := func(list []Result, err error) (int, error) { return len(list), err }
	for name, stop := range map[string]func(context.Context, *world) (int, error){
		"process": func(ctx context.Context, w *world) (int, error) {
			return 2, w.StopProcess(ctx, byName, ns("a"), true)
		},
		"group": func(ctx context.Context, w *world) (int, error) {
			n, err := result(w.StopGroup(ctx, byName, "a", true))
			return n + 1, err
		},
		"all": func(ctx context.Context, w *world) (int, error) {
			return result(w.StopAll(ctx, byName, true))
		},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, []config.Group{job("a", "exit 0 1", "@every 10s"), job("b", "exit 0 1", "@every 1h"),
				program("c", "run", manual)}, func(t *testing.T, w *world) {
				w.Start()
				time.Sleep(25 * time.Second)
				ctx, cancel := context.WithTimeout(t.Context(), time.Second)
				defer cancel()
				if n, err := stop(ctx, w); n != 2 || err != nil {
					t.Errorf("%d were stopped, %v", n, err)
				}
				time.Sleep(time.Minute)
				expect(t, "runs", w.spawner.take(),
					[]string{"10.0 spawn a 0 1", "11.0 end a", "20.0 spawn a 0 1", "21.0 end a"})
				if err := w.StartProcess(t.Context(), byName, ns("a"), true); err != nil {
					t.Error(err)
				}
				time.Sleep(10500 * time.Millisecond)
				expect(t, "runs after a start", w.spawner.take(),
					[]string{"85.0 spawn a 0 1", "86.0 end a", "95.0 spawn a 0 1"})
			})
		})
	}
}

// TestJobStartsWhatItNeeds checks that a scheduled run starts the job's dependencies, as a manual start does.
func TestJobStartsWhatItNeeds(t *testing.T) {
	needs := func(s *process.Spec) { s.Dependencies = []process.Dependency{{Name: "db"}} }
	inWorld(t, []config.Group{program("db", "run", manual), job("a", "exit 0 1", "@every 10s", needs)},
		func(t *testing.T, w *world) {
			w.Start()
			time.Sleep(15 * time.Second)
			expect(t, "runs", w.spawner.take(), []string{"10.0 spawn db", "11.0 spawn a 0 1", "12.0 end a"})
		})
}

// TestStartAllBeginsSchedules checks that StartAll resumes a stopped schedule, even while the job runs as a
// dependency.
func TestStartAllBeginsSchedules(t *testing.T) {
	needs := func(s *process.Spec) { s.Dependencies, s.Autostart = []process.Dependency{{Name: "a"}}, false }
	inWorld(t, []config.Group{job("a", "exit 0 5", "@every 10s"), program("web", "run", needs)},
		func(t *testing.T, w *world) {
			w.Start()
			ctx := t.Context()
			if err := errors.Join(w.StopProcess(ctx, byName, ns("a"), true),
				w.StartProcess(ctx, byName, ns("web"), true)); err != nil {
				t.Fatal(err)
			}
			if _, err := w.StartAll(ctx, byName, true); err != nil {
				t.Fatal(err)
			}
			time.Sleep(12 * time.Second)
			expect(t, "runs", w.spawner.take(), []string{"0.0 spawn a 0 5", "0.0 spawn web", "5.0 end a",
				"11.0 spawn a 0 5"})
		})
}

// TestJobsOfTheNextDaemon sends a request to one daemon, and checks which jobs the next daemon runs an hour
// later.
func TestJobsOfTheNextDaemon(t *testing.T) {
	for _, c := range []struct {
		name   string
		do     func(context.Context, *world) error
		next   []config.Group // next is the second daemon's groups, or nil for the same groups.
		want   string         // want lists the second daemon's runs within 70 minutes.
		wishes bool           // wishes enables restore_state.
	}{
		{"nothing", nil, nil, "caught 0, other 50, caught 60", false},
		{"a stop", func(ctx context.Context, w *world) error {
			return w.StopProcess(ctx, byName, ns("caught"), true)
		}, nil, "other 50", false},
		{"a stop and a start", func(ctx context.Context, w *world) error {
			if err := w.StopProcess(ctx, byName, ns("other"), true); err != nil {
				return err
			}
			return w.StartProcess(ctx, byName, ns("other"), true)
		}, nil, "caught 0, other 50, caught 60", false},
		{"a start, with restore_state", func(ctx context.Context, w *world) error {
			return w.StartProcess(ctx, byName, ns("other"), true)
		}, nil, "caught 0, other 50, caught 60", true},
		{"a stop by the cluster", func(ctx context.Context, w *world) error {
			return w.StopProcess(ctx, fromCluster, ns("other"), true)
		}, nil, "caught 0, other 50, caught 60", false},
		{"a group is stopped and removed", func(ctx context.Context, w *world) error {
			if _, err := w.StopGroup(ctx, byName, "other", true); err != nil {
				return err
			}
			return w.RemoveGroup(ctx, "other")
		}, nil, "caught 0, other 50, caught 60", false},
		{"a user stops all that he has", func(ctx context.Context, w *world) error {
			_, err := w.StopAll(caller.With(ctx, caller.Caller{Programs: "caught"}), byName, true)
			return err
		}, nil, "other 50, caught 60", false}, // The stop ends with the daemon, and no missed run follows.
		{"another schedule", nil, []config.Group{job("caught", "run", "@every 30m", catchUp)}, "caught 30", false},
	} {
		t.Run(c.name, func(t *testing.T) {
			memory, wishes := &jobKeeper{}, &keeper{}
			groups := []config.Group{job("caught", "exit 0 1", "@every 1h", catchUp),
				job("other", "exit 0 1", "@every 50m")}
			deps := func(d *Deps) {
				if d.Jobs = memory; c.wishes {
					d.Desired = wishes
				}
			}
			inWorldOf(t, &config.Config{Groups: groups}, deps, func(t *testing.T, w *world) {
				w.Start()
				if c.do != nil {
					if err := c.do(t.Context(), w); err != nil {
						t.Fatal(err)
					}
				}
			})
			if c.next != nil {
				groups = c.next
			}
			// Every synctest bubble starts at the same time, so the saved times are shifted into the past.
			for name, kept := range memory.Jobs.Jobs {
				if !kept.Due.IsZero() {
					kept.Due = kept.Due.Add(-2 * time.Hour)
				}
				memory.Jobs.Jobs[name] = kept
			}
			inWorldOf(t, &config.Config{Groups: groups}, deps, func(t *testing.T, w *world) {
				w.Start()
				time.Sleep(70 * time.Minute)
				var runs []string
				for _, line := range w.spawner.take() {
					var at float64
					var what, name string
					if fmt.Sscan(line, &at, &what, &name); what == "spawn" {
						runs = append(runs, fmt.Sprintf("%s %.0f", name, at/60))
					}
				}
				expectText(t, "runs", strings.Join(runs, ", "), c.want)
			})
		})
	}
}

// TestNextRunBeforeStart checks that clients see the next run of a job before Start, including a run that
// catch_up will repeat.
func TestNextRunBeforeStart(t *testing.T) {
	memory := &jobKeeper{}
	deps := func(d *Deps) {
		memory.Jobs = Jobs{Jobs: map[string]Job{
			"late":    {Due: time.Now().Add(-time.Minute), Schedule: "@every 1h"},
			"stopped": {Stopped: true},
		}}
		d.Jobs = memory
	}
	groups := []config.Group{job("late", "exit 0 1", "@every 1h", catchUp), job("stopped", "exit 0 1", "@every 1h"),
		job("fresh", "exit 0 1", "@every 1h")}
	inWorldOf(t, &config.Config{Groups: groups}, deps, func(t *testing.T, w *world) {
		for name, want := range map[string]time.Duration{"late": -time.Minute, "fresh": time.Hour} {
			if p, err := w.Process(ns(name)); err != nil || time.Until(p.Info.NextRun) != want {
				t.Errorf("%s runs next at %v (%v), want in %v", name, p.Info.NextRun, err, want)
			}
		}
		if p, _ := w.Process(ns("stopped")); !p.Info.NextRun.IsZero() {
			t.Errorf("the stopped one runs next at %v", p.Info.NextRun)
		}
		time.Sleep(10 * time.Second)
		expect(t, "runs before the start", w.spawner.take(), nil)
		w.Start()
		time.Sleep(time.Second / 2)
		expect(t, "runs", w.spawner.take(), []string{"10.0 spawn late 0 1"})
	})
}

// TestNextRunOfNewProcesses checks that the event for a newly added job already shows its next run, and that
// the job runs at that time.
func TestNextRunOfNewProcesses(t *testing.T) {
	group := func(schedule string, programs ...string) string {
		text := "[group:g]\nprograms=b," + strings.Join(programs, ",") + "\n" + section("b", "run")
		for _, name := range programs {
			text += section(name, "exit 0 1", "catch_up=true", "process_name=%(program_name)s%(process_num)d",
				"schedule="+schedule)
		}
		return text
	}
	update := func(ctx context.Context, w *world) error { return w.UpdateGroup(ctx, "g", func() {}) }
	roll := func(ctx context.Context, w *world) error { _, err := w.RollGroup(ctx, ctx, "g"); return err }
	for _, c := range []struct {
		name, before, after string
		change              func(context.Context, *world) error
	}{
		{"add", "", group("@every 1h", "a"), func(_ context.Context, w *world) error {
			return w.AddGroup(t.Context(),
				"g")
		}},
		{"update of a stopped one", group("@every 2h", "a"), group("@every 1h", "a"), update},
		{"update, rolling", group("@every 2h", "a", "c"), group("@every 1h", "a", "c"), roll},
		{"update, rolling, one", group("@every 2h", "a"), group("@every 1h", "a"), roll},
		{"numprocs", group("@every 1h", "a"), group("@every 1h", "a"), func(ctx context.Context, w *world) error {
			_, _, err := w.SetNumprocs(ctx, "a", 2)
			return err
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			inWorldOfFile(t, c.before, func(t *testing.T, w *world, configure func(string)) {
				memory := &jobKeeper{}
				w.jobs.store = memory
				w.Start()
				if strings.Contains(c.name, "stopped") {
					if err := w.StopProcess(t.Context(), byName, ns("g:a0"), true); err != nil {
						t.Fatal(err)
					}
				}
				configure(c.after)
				if _, err := w.Reread(); err != nil {
					t.Fatal(err)
				}
				w.deps.Notify = func(ev event.Event) {
					switch ev.(type) {
					case event.GroupAdded, event.ProcessAdded:
						for _, p := range w.Processes() {
							if p.Spec.Schedule != "" && p.Info.NextRun.IsZero() {
								t.Errorf("%s has no next run", p.Info.Namespec())
							}
						}
					}
				}
				if err := c.change(t.Context(), w); err != nil {
					t.Fatal(err)
				}
				time.Sleep(30 * time.Minute)
				for _, p := range w.Processes() {
					if p.Spec.Schedule != "" &&
						!memory.LoadJobs().Jobs[p.Info.Namespec().String()].Due.Equal(p.Info.NextRun) {
						t.Errorf("%s is kept as %+v, and runs next at %v", p.Info.Namespec(), memory.LoadJobs(),
							p.Info.NextRun)
					}
				}
				w.spawner.take()
				time.Sleep(31 * time.Minute)
				if runs := len(w.spawner.take()) / 2; runs != len(w.Processes())-1 {
					t.Errorf("%d runs of %d jobs", runs, len(w.Processes())-1)
				}
			})
		})
	}
}

// TestLastSuccessOutlivesDaemon lets a job succeed, and checks what a later daemon reports, whose runs of it fail.
func TestLastSuccessOutlivesDaemon(t *testing.T) {
	for name, end := range map[string]func(context.Context, *world) error{
		"shutdown": func(context.Context, *world) error { return nil },
		"pause":    func(ctx context.Context, w *world) error { return w.StopProcess(ctx, byName, ns("a"), true) },
		"stop all": func(ctx context.Context, w *world) error {
			_, err := w.StopAll(ctx, byName, true)
			return err
		},
		"pause and removal": func(ctx context.Context, w *world) error {
			if err := w.StopProcess(ctx, byName, ns("a"), true); err != nil {
				return err
			}
			return w.RemoveGroup(ctx, "a")
		},
	} {
		t.Run(name, func(t *testing.T) {
			memory := &jobKeeper{}
			deps := func(d *Deps) { d.Jobs = memory }
			var want time.Time
			inWorldOf(t, &config.Config{Groups: []config.Group{job("a", "exit 0 2", "@every 20s")}}, deps, func(t *testing.T, w *world) {
				w.Start()
				if got := w.JobSuccesses(); len(got) > 0 {
					t.Errorf("before the first run: %v", got)
				}
				want = time.Now().Add(42 * time.Second)
				time.Sleep(50 * time.Second)
				if err := end(t.Context(), w); err != nil {
					t.Fatal(err)
				}
			})
			inWorldOf(t, &config.Config{Groups: []config.Group{job("a", "exit 1 2", "@every 20s")}}, deps, func(t *testing.T, w *world) {
				w.Start()
				time.Sleep(5 * time.Minute)
				if got := w.JobSuccesses()[ns("a")]; !got.Equal(want) {
					t.Errorf("the last success is %v, want %v", got, want)
				}
			})
		})
	}
}

// TestRarelySaved checks that the saves of next-run times are rate-limited.
func TestRarelySaved(t *testing.T) {
	for _, c := range []struct {
		jobs     []config.Group
		min, max int
	}{
		{[]config.Group{job("a", "exit 0 0", "@every 20s")}, 3, 5}, // The shutdown saves the last success.
		{[]config.Group{job("a", "exit 0 0", "@every 1h", catchUp)}, 1, 1},
		{
			[]config.Group{job("a", "exit 0 0", "@every 1s", catchUp), job("b", "exit 0 0", "@every 1.1s", catchUp),
				job("c", "exit 0 0", "@every 1.7s", catchUp)},
			50,
			64,
		},
	} {
		memory := &jobKeeper{}
		inWorldOf(t, &config.Config{Groups: c.jobs}, func(d *Deps) { d.Jobs = memory }, func(t *testing.T, w *world) {
			w.Start()
			time.Sleep(time.Minute)
		})
		if memory.saved < c.min || memory.saved > c.max {
			t.Errorf("%d jobs were saved %d times in a minute, want %d to %d", len(c.jobs), memory.saved, c.min, c.max)
		}
	}
}

// TestShutdownOfBusyJobs shuts down a daemon whose starts are slow. Each job may begin at most the run that was
// already starting.
func TestShutdownOfBusyJobs(t *testing.T) {
	cfg := &config.Config{}
	for i := range 5 {
		cfg.Groups = append(cfg.Groups, job(fmt.Sprint("job", i), "exit 0 0", "@every 1s"))
	}
	slow := func(d *Deps) {
		d.Inject = func(ns process.Namespec) []string {
			if ns.Process == "job0" {
				time.Sleep(9 * time.Second)
			}
			return nil
		}
	}
	inWorldOf(t, cfg, slow, func(t *testing.T, w *world) {
		w.Start()
		time.Sleep(12500 * time.Millisecond)
		w.spawner.take()
		if err := w.Shutdown(t.Context()); err != nil {
			t.Fatal(err)
		}
		time.Sleep(10 * time.Second) // Let the canceled start finish.
		if begun := strings.Count(strings.Join(w.spawner.take(), "\n"), "spawn"); begun > 5 {
			t.Errorf("%d runs have begun", begun)
		}
	})
}

// TestUnnamedJobsDoNotRun covers the requests that affect a job without naming it. Each must keep the schedule
// and not run the job.
func TestUnnamedJobsDoNotRun(t *testing.T) {
	for name, request := range map[string]func(context.Context, *world) error{
		"a list": func(ctx context.Context, w *world) error {
			return errors.Join(w.StopProcess(ctx, byName, ns("a"), true), w.StartList(ctx, byGroup, w.Processes()))
		},
		"restart_with": func(ctx context.Context, w *world) error {
			return errors.Join(w.StopProcess(ctx, byName, ns("db"), true), w.StartProcess(ctx, byName, ns("db"), true))
		},
		"an upgrade in a restart of all": func(ctx context.Context, w *world) error {
			restart, _ := ForRestart(ctx, byName)
			_, err := w.StopAll(ctx, restart, true)
			w.upgrade(func() {})
			w.Start()
			return err
		},
	} {
		t.Run(name, func(t *testing.T) {
			programs := section("db", "run") + section("a", "run", "schedule=@yearly", "restart_with=db")
			inWorldOfFile(t, programs, func(t *testing.T, w *world, _ func(string)) {
				w.Start()
				if err := errors.Join(w.StartProcess(t.Context(), byName, ns("a"), true),
					request(t.Context(), w)); err != nil {
					t.Fatal(err)
				}
				time.Sleep(time.Minute)
				expectText(t, "states", w.states(), "a STOPPED, db RUNNING")
				if w.info("a").NextRun.IsZero() {
					t.Error("the job has lost its schedule")
				}
			})
		})
	}
}

// A program with autorestart=true is a server that its schedule restarts, so it must come back with all others.
func TestStartAllStartsScheduledServer(t *testing.T) {
	server := section("a", "run", "schedule=@yearly", "overlap=replace", "autorestart=true")
	inWorldOfFile(t, server, func(t *testing.T, w *world, _ func(string)) {
		w.Start()
		if _, err := w.StartAll(t.Context(), byName, true); err != nil {
			t.Fatal(err)
		}
		expectText(t, "states", w.states(), "a RUNNING")
	})
}
