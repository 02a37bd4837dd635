package supervisor

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/event"
	"github.com/supvisors/supvisors/internal/supervisor/leftover"
)

// updateAll updates the groups that differ, as supervisorctl does.
func updateAll(ctx context.Context, s *Supervisor, c config.Changes) error {
	var failed []error
	for _, name := range slices.Concat(c.Removed, c.Changed, c.Added) {
		failed = append(failed, s.UpdateGroup(ctx, name, func() {}))
	}
	return errors.Join(failed...)
}

// grouped returns the configuration of a group g. Each program is given as "name command;option;option".
func grouped(programs ...string) string {
	var names []string
	var text string
	for _, p := range programs {
		p, options, _ := strings.Cut(p, ";")
		name, command, _ := strings.Cut(p, " ")
		names = append(names, name)
		text += section(name, command, strings.Split(options, ";")...)
	}
	return "[group:g]\nprograms=" + strings.Join(names, ",") + "\n" + text
}

// planned returns the result of Plan as one line per process, and the stop events that the plan predicts.
func planned(t *testing.T, w *world) (lines, stops []string) {
	t.Helper()
	cfg, err := w.deps.Reload()
	if err != nil {
		t.Fatal(err)
	}
	plan, err := w.Plan(cfg)
	if err != nil {
		t.Fatal(err)
	}
	for _, p := range plan {
		if p.Running {
			stops = append(stops, "STOPPING "+p.Namespec.String())
		}
		lines = append(lines, strings.TrimSpace(fmt.Sprintf("%s %s %s", p.Action, p.Namespec,
			strings.Join(p.Options, " "))))
	}
	slices.Sort(stops)
	return lines, stops
}

// TestPlan checks that Plan changes nothing, and how it handles an invalid configuration.
func TestPlan(t *testing.T) {
	before := grouped("a run", "b run;autostart=false", "c run;startsecs=5") + section("old", "run") +
		section("same", "run")
	after := grouped("a run;environment=PASSWORD=secret;umask=077", "b linger 1;autostart=false", "c run;startsecs=5",
		"d run") + section("new", "run") + section("same", "run")
	inWorldOfFile(t, before, func(t *testing.T, w *world, configure func(string)) {
		w.Start()
		time.Sleep(2 * time.Second)
		w.events()
		configure(after)
		for range 2 {
			lines, _ := planned(t, w)
			expect(t, "plan", lines, []string{"remove old", "restart g:a environment umask", "change g:b command",
				"add g:d", "add new"})
		}
		expect(t, "events", w.events(), nil)
		if _, err := w.Plan(&config.Config{Broken: []config.Broken{{Name: "a",
			Problems: []config.Problem{{Text: "wrong"}}}}}); err == nil || err.Error() != "wrong" {
			t.Errorf("with a mistake: %v", err)
		}
	})
}

// TestUpdate applies each kind of change to a group, and checks that the resulting events match the plan.
func TestUpdate(t *testing.T) {
	// The processes exit at different times, after all have received their stop signal.
	abc := grouped("a linger 1", "b linger 2", "c linger 3")
	for _, c := range []struct {
		name, before, after string
		events              []string
	}{
		{"one changed", abc, grouped("a linger 1", "b run;priority=5", "c linger 3"),
			[]string{"STOPPING g:b", "STOPPED g:b", "REMOVED b", "ADDED b", "STARTING g:b"}},
		{"one gone", abc, grouped("a linger 1", "c linger 3"), []string{"STOPPING g:b", "STOPPED g:b", "REMOVED b"}},
		{"one more", abc, grouped("a linger 1", "b linger 2", "d run;autostart=false", "c linger 3"),
			[]string{"ADDED d"}},
		{"another order", abc, grouped("c linger 3", "a linger 1", "b linger 2"), nil},
		{"another priority", abc, abc + "[group:g]\npriority=3\n", nil},
		{"all changed", abc, grouped("d run"),
			[]string{"STOPPING g:a", "STOPPING g:b", "STOPPING g:c", "STOPPED g:a", "STOPPED g:b", "STOPPED g:c",
				"GROUP_REMOVED g", "GROUP_ADDED g", "STARTING g:d"}},
		{"group gone", abc, "", []string{"STOPPING g:a", "STOPPING g:b", "STOPPING g:c", "STOPPED g:a", "STOPPED g:b",
			"STOPPED g:c", "GROUP_REMOVED g"}},
		{"group added", "", grouped("a run"), []string{"GROUP_ADDED g", "STARTING g:a"}},
		{"listeners that hear something else",
			"[eventlistener:g]\ncommand=mute\nevents=TICK_5\nstdout_logfile=NONE\nstderr_logfile=NONE\n",
			"[eventlistener:g]\ncommand=mute\nevents=TICK_60\nstdout_logfile=NONE\nstderr_logfile=NONE\n",
			[]string{"STOPPING g", "STOPPED g", "GROUP_REMOVED g", "GROUP_ADDED g", "STARTING g"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			inWorldOfFile(t, c.before, func(t *testing.T, w *world, configure func(string)) {
				w.Start()
				time.Sleep(2 * time.Second)
				w.events()
				configure(c.after)
				_, stops := planned(t, w)
				changes, err := w.Reread()
				if err == nil {
					err = updateAll(t.Context(), w.Supervisor, changes)
				}
				if err != nil {
					t.Fatal(err)
				}
				events := w.events()
				expect(t, "events", events, c.events)
				events = slices.DeleteFunc(events, func(line string) bool {
					return !strings.HasPrefix(line, "STOPPING ")
				})
				slices.Sort(events)
				expect(t, "stops as planned", events, stops)
				if left, err := w.Reread(); err != nil || !reflect.DeepEqual(left, config.Changes{}) {
					t.Errorf("after the update there is left: %+v, %v", left, err)
				}
			})
		})
	}
}

// TestUpdateBesideSlowStart checks that a new process never overlaps with the child of its predecessor's
// canceled start, even if a user starts it at once.
func TestUpdateBesideSlowStart(t *testing.T) {
	inWorldOfFile(t, grouped("a run", "b hang"), func(t *testing.T, w *world, configure func(string)) {
		w.Start()
		time.Sleep(2 * time.Second)
		configure(grouped("a run", "b run"))
		if _, err := w.Reread(); err != nil {
			t.Fatal(err)
		}
		w.spawner.take()
		var updating sync.WaitGroup
		updating.Go(func() {
			if err := w.UpdateGroup(t.Context(), "g", func() {}); err != nil {
				t.Error(err)
			}
		})
		time.Sleep(time.Second / 2)
		_ = w.StartProcess(t.Context(), byName, ns("g:b"), false) // The start may be rejected.
		updating.Wait()
		expect(t, "children", w.spawner.take(), []string{"3.1 end b", "3.1 spawn b"})
	})
}

// TestUpdateAfterKill adds a process while an orphan with the same name, left by a killed daemon, is still
// stopping.
func TestUpdateAfterKill(t *testing.T) {
	before, after := groupOf("g", 999, member1("a", "run")), groupOf("g", 999, member1("a", "run"), member1("b", "run"))
	left := leftover.Child{Group: "g", Name: "b", PID: firstPID, Stop: after.Specs[1].StopRules()}
	inWorldOf(t, &config.Config{Groups: []config.Group{before}}, func(d *Deps) {
		spawner := d.Spawner.(*fakeSpawner)
		spawner.children = []*fakeChild{{
			spawner:   spawner,
			name:      "b",
			pid:       firstPID,
			behaviour: []string{"linger", "3"},
		}}
		d.Leftovers, d.Reload = []leftover.Child{left}, func() (*config.Config, error) {
			return &config.Config{Groups: []config.Group{after}}, nil
		}
	}, func(t *testing.T, w *world) {
		w.Start()
		if _, err := w.Reread(); err != nil {
			t.Fatal(err)
		}
		if err := w.UpdateGroup(t.Context(), "g", func() {}); err != nil {
			t.Fatal(err)
		}
		// The two skipped lines are the stop signal for b and the start of a.
		expect(t, "children", w.spawner.take()[2:], []string{"3.0 end b", "3.0 spawn b"})
	})
}

// TestNumprocsAfterKill is like TestUpdateAfterKill, but adds the process through SetNumprocs.
func TestNumprocsAfterKill(t *testing.T) {
	path := filepath.Join(t.TempDir(), "supervisord.conf")
	text := "[supervisord]\n" + section("p", "run", "process_name=p_%(process_num)d", "numprocs=1")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	cfg, err := config.Load(path, config.Flags{}, nil)
	if err != nil {
		t.Fatal(err)
	}
	inWorldOf(t, cfg, func(d *Deps) {
		spawner := d.Spawner.(*fakeSpawner)
		spawner.children = []*fakeChild{{
			spawner:   spawner,
			name:      "p_1",
			pid:       firstPID,
			behaviour: []string{"linger", "3"},
		}}
		d.Leftovers = []leftover.Child{{Group: "p", Name: "p_1", PID: firstPID, Stop: cfg.Groups[0].Specs[0].StopRules()}}
	}, func(t *testing.T, w *world) {
		w.Start()
		if _, _, err := w.SetNumprocs(t.Context(), "p", 2); err != nil {
			t.Fatal(err)
		}
		expect(t, "children", w.spawner.take()[2:], []string{"3.0 end p_1", "3.0 spawn p_1"})
	})
}

// TestUpdateBesideObsoleteProcesses lets obsolete processes stop and be removed while an update waits for
// another process. The configuration still defines the first of them.
func TestUpdateBesideObsoleteProcesses(t *testing.T) {
	several := func(n int) string {
		return section("p", "linger 3", "process_name=p_%(process_num)d", "startsecs=0", fmt.Sprint("numprocs=", n))
	}
	inWorldOfFile(t, several(4), func(t *testing.T, w *world, configure func(string)) {
		w.Start()
		_, _, err := w.SetNumprocs(t.Context(), "p", 1)
		if err = errors.Join(err, w.StopProcess(t.Context(), byName, ns("p:p_1"), false),
			w.StopProcess(t.Context(), byName, ns("p:p_2"), false)); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Second)
		configure(several(2))
		if _, err := w.Reread(); err != nil {
			t.Fatal(err)
		}
		if err := w.UpdateGroup(t.Context(), "p", func() {}); err != nil {
			t.Fatal(err)
		}
		expectText(t, "states", w.states(), "p:p_0 RUNNING, p:p_1 RUNNING")
	})
}

// TestUpdateOfWhatIsNotThere checks that updates of unknown or invalid groups are rejected and change nothing.
func TestUpdateOfWhatIsNotThere(t *testing.T) {
	inWorldOfFile(t, section("a", "run"), func(t *testing.T, w *world, configure func(string)) {
		w.deps.Reload = func() (*config.Config, error) {
			return &config.Config{Broken: []config.Broken{{Name: "a", Problems: []config.Problem{{Text: "wrong"}}}}},
				nil
		}
		w.Start()
		if _, err := w.RereadGroup("b"); err != nil {
			t.Fatal(err)
		}
		if err := w.UpdateGroup(t.Context(), "a", func() {}); err == nil || err.Error() != "wrong" {
			t.Errorf("a group with a mistake: %v", err)
		}
		if _, err := w.RollGroup(t.Context(), t.Context(), "b"); !errors.Is(err, ErrBadName) {
			t.Errorf("a group that nobody has: %v", err)
		}
		time.Sleep(2 * time.Second)
		expectText(t, "states", w.states(), "a RUNNING")
	})
}

// TestStopThatTakesTooLong checks that an update keeps the old configuration if its context ends during the
// stops.
func TestStopThatTakesTooLong(t *testing.T) {
	inWorldOfFile(t, grouped("a linger 5", "b run"), func(t *testing.T, w *world, configure func(string)) {
		w.Start()
		configure(grouped("a run", "b run"))
		if _, err := w.Reread(); err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if err := w.UpdateGroup(ctx, "g", func() {}); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("got %v", err)
		}
		if p, err := w.Process(ns("g:a")); err != nil || p.Spec.Command != "linger 5" {
			t.Errorf("%+v, %v", p, err)
		}
	})
}

// TestRoll checks that RollGroup replaces one process at a time.
func TestRoll(t *testing.T) {
	inWorldOfFile(t, grouped("a run", "b run", "c run", "d run"), func(t *testing.T, w *world, configure func(string)) {
		w.Start()
		time.Sleep(2 * time.Second)
		w.events()
		roll := func(text string) []Result {
			t.Helper()
			configure(text)
			_, err := w.Reread()
			if err == nil {
				var results []Result
				if results, err = w.RollGroup(t.Context(), t.Context(), "g"); err == nil {
					return results
				}
			}
			t.Fatal(err)
			return nil
		}
		anew := func(name string) []string {
			return []string{"STOPPING g:" + name, "STOPPED g:" + name, "REMOVED " + name, "ADDED " + name,
				"STARTING g:" + name, "RUNNING g:" + name}
		}
		results := roll(grouped("a run;startsecs=2", "b run;startsecs=3;priority=1", "c run", "e run;autostart=false"))
		if !reflect.DeepEqual(results, []Result{{Group: "g", Name: "b"}, {Group: "g", Name: "a"}}) {
			t.Errorf("got %+v", results)
		}
		expect(t, "events", w.events(), slices.Concat(anew("b"), anew("a"),
			[]string{"ADDED e", "STOPPING g:d", "STOPPED g:d", "REMOVED d"}))
		expectText(t, "states", w.states(), "g:a RUNNING, g:b RUNNING, g:c RUNNING, g:e STOPPED")

		// The first failure ends the update, and the remaining processes stay outdated.
		results = roll(grouped("a run;startsecs=5", "b exit 1 0;startretries=0", "c run;startsecs=5",
			"e run;autostart=false"))
		if len(results) != 2 || results[0].Err != nil || results[1].Name != "b" || results[1].Err == nil {
			t.Errorf("got %+v", results)
		}
		expect(t, "events of the failure", w.events()[6:],
			[]string{"STOPPING g:b", "STOPPED g:b", "REMOVED b", "ADDED b", "STARTING g:b", "BACKOFF g:b", "FATAL g:b"})
		expect(t, "stale", names(w.Stale()), []string{"g:c"})
		if changes, err := w.Reread(); err != nil || !slices.Equal(changes.Changed, []string{"g"}) {
			t.Errorf("%+v, %v", changes, err)
		}
		if err := w.UpdateGroup(t.Context(), "g", func() {}); err != nil {
			t.Error(err)
		}
		time.Sleep(6 * time.Second)
		expectText(t, "states", w.states(), "g:a RUNNING, g:b FATAL, g:c RUNNING, g:e STOPPED")
	})
}

func names(list []process.Namespec) (all []string) {
	for _, ns := range list {
		all = append(all, ns.String())
	}
	return all
}

// TestNoStartAtTheEnd checks that Start starts no programs after a shutdown has been requested.
func TestNoStartAtTheEnd(t *testing.T) {
	inWorldOfFile(t, section("a", "run")+section("b", "run"), func(t *testing.T, w *world, _ func(string)) {
		w.End(t.Context(), Shutdown)
		w.Start()
		time.Sleep(time.Second)
		for _, line := range w.events() {
			if strings.HasPrefix(line, "STARTING") {
				t.Error(line)
			}
		}
	})
}

// TestUpdateAmidStart checks that a start that is queued behind a stop or a post_stop hook does not prevent an
// update from replacing the process.
func TestUpdateAmidStart(t *testing.T) {
	for _, change := range []func(*process.Spec){
		func(s *process.Spec) { s.Command = "stubborn" }, // This program takes 10 s to stop.
		func(s *process.Spec) { s.Hooks[process.PostStop], s.HookTimeout = "stubborn", 5*time.Second },
	} {
		inWorld(t, []config.Group{program("a", "run", change)}, func(t *testing.T, w *world) {
			w.Start()
			time.Sleep(2 * time.Second)
			w.loaded.Store(newLoadedConfig(&config.Config{Groups: []config.Group{program("a", "run 2")}}))
			time.AfterFunc(time.Second, func() { _ = w.StartProcess(t.Context(), byName, ns("a"), false) })
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			if err := w.UpdateGroup(ctx, "a", func() {}); err != nil {
				t.Error(err)
			}
			if m, err := w.current.Load().find(ns("a")); err != nil || m.spec.Command != "run 2" {
				t.Errorf("%v, after the update", err)
			}
		})
	}
}

// An observer that lists the processes at each event must end up with the final list after an update.
func TestUpdateIsSeen(t *testing.T) {
	inWorldOfFile(t, grouped("a run;autostart=false", "b run;autostart=false"),
		func(t *testing.T, w *world, configure func(string)) {
			seen := 0
			w.deps.Notify = func(event.Event) { seen = len(w.Processes()) }
			w.Start()
			configure(grouped("a run;autostart=false"))
			changes, err := w.Reread()
			if err = errors.Join(err, updateAll(t.Context(), w.Supervisor, changes)); err != nil || seen != 1 {
				t.Errorf("it has seen %d processes: %v", seen, err)
			}
		})
}
