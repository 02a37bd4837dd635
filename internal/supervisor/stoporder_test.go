package supervisor

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process"
)

func needing(name string, restartWith bool) func(*process.Spec) {
	return func(s *process.Spec) {
		s.Dependencies = append(s.Dependencies, process.Dependency{Name: name, RestartWith: restartWith})
	}
}

// Dependents that exit at the first signal must neither restart too early nor leave the stop of their
// dependency delayed forever.
func TestTurns(t *testing.T) {
	groups := []config.Group{program("db", "run"), program("api", "run", needing("db", true)),
		program("web", "run", needing("api", true)),
		program("cron", "run", needing("db", false))}
	inWorld(t, groups, func(t *testing.T, w *world) {
		w.Start()
		time.Sleep(4 * time.Second)
		expectText(t, "states", w.states(), "api RUNNING, cron RUNNING, db RUNNING, web RUNNING")
		w.spawner.take()
		w.events()
		if err := w.StopProcess(t.Context(), byName, ns("db"), true); err != nil {
			t.Fatal(err)
		}
		synctest.Wait()
		expect(t, "stop of db", w.spawner.take(),
			[]string{"4.0 SIGTERM web", "4.0 end web", "4.0 SIGTERM api", "4.0 end api", "4.0 SIGTERM db",
				"4.0 end db"})
		// All three processes are STOPPING before the first can exit and restart.
		expect(t, "events", w.events()[:3], []string{"STOPPING db", "STOPPING api", "STOPPING web"})
		expectText(t, "states", w.states(), "api STARTING, cron RUNNING, db STOPPED, web STARTING")
		if err := w.StartProcess(t.Context(), byName, ns("db"), true); err != nil {
			t.Fatal(err)
		}
		time.Sleep(3 * time.Second)
		expect(t, "start of db", w.spawner.take(), []string{"4.0 spawn db", "5.0 spawn api", "6.0 spawn web"})
		if _, err := w.StopAll(t.Context(), byName, true); err != nil {
			t.Fatal(err)
		}
		expectText(t, "states", w.states(), "api STOPPED, cron STOPPED, db STOPPED, web STOPPED")
	})
}
