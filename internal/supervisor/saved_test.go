package supervisor

import (
	"encoding/json"
	"slices"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/leftover"
)

// upgrade simulates an in-place upgrade and leaves the new Supervisor unstarted. It calls between while no
// Supervisor exists.
func (w *world) upgrade(between func()) {
	w.t.Helper()
	saved, err := w.Freeze(w.t.Context())
	if err != nil {
		w.t.Fatal(err)
	}
	text, err := json.Marshal(saved)
	if err != nil {
		w.t.Fatal(err)
	}
	between()
	deps := w.deps
	deps.Saved, deps.Loaded, deps.Syslog = &Saved{}, w.Loaded(), nil
	if err := json.Unmarshal(text, deps.Saved); err != nil {
		w.t.Fatal(err)
	}
	if w.Supervisor, err = New(w.Loaded(), deps); err != nil {
		w.t.Fatal(err)
	}
}

// kill ends the children of a program.
func (f *fakeSpawner) kill(name string) {
	for _, c := range f.children {
		if c.name == name {
			c.end(syscall.WaitStatus(syscall.SIGKILL))
		}
	}
}

// TestNothingHappensBeforeStart checks that exits during an upgrade are published only after Start, when all
// receivers exist, and that the resulting restart waits for dependencies.
func TestNothingHappensBeforeStart(t *testing.T) {
	programs := section("web", "run", "startsecs=0", "autorestart=true", "depends_on=db") +
		section("db", "run", "startsecs=0") +
		"[eventlistener:ears]\ncommand=listen\nevents=PROCESS_STATE\nstartsecs=0\nstderr_logfile=NONE\n"
	inWorldOfFile(t, programs, func(t *testing.T, w *world, _ func(string)) {
		w.Start()
		if err := w.StopProcess(t.Context(), byName, ns("db"), true); err != nil {
			t.Fatal(err)
		}
		w.events()
		w.spawner.listened()
		w.upgrade(func() { w.spawner.kill("web") })
		expect(t, "events before the start", w.events(), nil)
		expectText(t, "states before the start", w.states(), "db STOPPED, ears RUNNING, web RUNNING")
		w.Start()
		time.Sleep(time.Second) // A process that exits quickly is restarted after a delay.
		expect(t, "events", w.events(), []string{"EXITED web", "STARTING web"})
		expect(t, "heard", w.spawner.listened(),
			[]string{"ears: PROCESS_STATE_EXITED processname:web groupname:web from_state:RUNNING expected:0 pid:103",
				"ears: PROCESS_STATE_STARTING processname:web groupname:web from_state:EXITED tries:0"})
		if p, _ := w.Process(ns("web")); p.Info.Waiting != "db (STOPPED)" {
			t.Errorf("web waits for %q", p.Info.Waiting)
		}
	})
}

// TestUpgradeBesideSlowStarts checks that an upgrade cancels hanging starts in parallel.
func TestUpgradeBesideSlowStarts(t *testing.T) {
	programs := section("a", "hang") + section("b", "hang") + grouped("c hang", "d hang")
	inWorldOfFile(t, programs, func(t *testing.T, w *world, _ func(string)) {
		w.Start()
		time.Sleep(time.Second)
		w.spawner.take()
		w.upgrade(func() {})
		ends := w.spawner.take()
		slices.Sort(ends)
		expect(t, "children", ends, []string{"2.4 end a", "2.4 end b", "2.4 end c", "2.4 end d"})
	})
}

// TestKeptChildBeforeStart checks that the exit of a disabled leftover child is published only after Start.
func TestKeptChildBeforeStart(t *testing.T) {
	groups := []config.Group{program("web", "run", startSecs(0)),
		listenerGroup("ears", 10, []string{"PROCESS_STATE_EXITED"}, "listen")}
	cfg := &config.Config{Groups: groups, Supervisord: config.Supervisord{Leftovers: config.KeepLeftovers}}
	left := leftover.Child{Group: "web", Name: "web", PID: firstPID, Section: config.Fingerprint(groups[0].Specs[0])}
	inWorldOf(t, cfg, func(d *Deps) {
		d.Leftovers, d.Disabled = []leftover.Child{left}, []string{"web"}
		d.Spawner.(*fakeSpawner).children = []*fakeChild{{gone: true, status: process.Unwatched}}
	}, func(t *testing.T, w *world) {
		expect(t, "events before the start", w.events(), []string{"GROUP_ADDED web", "GROUP_ADDED ears"})
		if p, _ := w.Process(ns("web")); p.Info.State != process.Running || !p.Info.Disabled {
			t.Errorf("web is %s, disabled: %v", p.Info.State, p.Info.Disabled)
		}
		w.Start()
		synctest.Wait()
		expect(t, "heard", w.spawner.listened(),
			[]string{"ears0: PROCESS_STATE_EXITED processname:web groupname:web from_state:RUNNING expected:0 pid:101"})
	})
}
