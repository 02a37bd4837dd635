package supervisor

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/process/dependency"
)

// remoteRuns is a fake cluster in which every dependency has the given RUNNING children.
type remoteRuns struct {
	elsewhere
	runs atomic.Value
}

func (r *remoteRuns) Add(missing *dependency.Missing, need process.Dependency) bool {
	status := dependency.Status{State: process.Running, Runs: r.runs.Load().(process.NameList)}
	if status.Runs == "" {
		status.State = process.Exited
	}
	missing.Add(need.Name, need.Exited, status)
	return true
}

func TestRestartWithSeesQuickRestart(t *testing.T) {
	cfg := &config.Config{Groups: []config.Group{program("web", "run", startSecs(10), func(s *process.Spec) {
		s.Dependencies = []process.Dependency{{Name: "db", RestartWith: true}}
	})}}
	var other remoteRuns
	other.runs.Store(process.NameList("a"))
	inWorldOf(t, cfg, func(d *Deps) { d.Remote = &other }, func(t *testing.T, w *world) {
		w.Start()
		w.spawnsWithin(time.Second)
		for _, step := range []struct {
			what   string
			runs   process.NameList
			spawns int
		}{
			{"a restart while web starts", "b", 1},
			{"no change", "b", 0},
			{"a quick restart", "c", 1},
			{"a second replica", "c d", 0},
			{"a restart of the first replica", "d e", 0},
			{"a restart of the second replica", "e f", 0},
			{"a restart of both", "g h", 1},
			{"an exit", "", 0},
			{"the return", "i", 1},
		} {
			other.runs.Store(step.runs)
			w.CheckNeeds()
			if got := w.spawnsWithin(time.Minute); got != step.spawns {
				t.Errorf("%s: web has started %d times, want %d", step.what, got, step.spawns)
			}
		}
	})
}
