package supervisor

import (
	"errors"
	"syscall"
	"testing"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/leftover"
)

// TestNumprocsWithOrphan checks that an orphan delays only a request that needs its name, and only briefly.
func TestNumprocsWithOrphan(t *testing.T) {
	leave := func(_ *config.Config, d *Deps) {
		d.Leftovers = []leftover.Child{{
			Group: "g", Name: "w2", Program: "w", PID: firstPID,
			Stop: process.StopRules{Signal: syscall.SIGTERM, WaitSecs: 60},
		}}
		spawner := d.Spawner.(*fakeSpawner)
		spawner.children = []*fakeChild{{spawner: spawner, name: "w2", behaviour: []string{"linger", "8"}}}
	}
	withReplicas(t, grouped("w run;process_name=w%(process_num)d"), leave, func(t *testing.T, w *replicaWorld) {
		for _, step := range []struct {
			n         int
			isRefused bool
			states    string
		}{
			{n: 2, states: "g:w0 STARTING, g:w1 STARTING"},
			{n: 3, isRefused: true, states: "g:w0 RUNNING, g:w1 RUNNING"},
			{n: 3, states: "g:w0 RUNNING, g:w1 RUNNING, g:w2 STARTING"},
		} {
			_, _, err := w.SetNumprocs(t.Context(), "w", step.n)
			if (err != nil) != step.isRefused {
				t.Errorf("SetNumprocs(%d) returned %v, want an error: %v", step.n, err, step.isRefused)
			}
			expectText(t, "states", w.states(), step.states)
		}
	})
}

// TestUpdateRemovesGroupWithObsoleteProcesses checks the removal of a group while its obsolete processes, which the update
// has stopped, are removed too. The order of these removals varies, so the test repeats them.
func TestUpdateRemovesGroupWithObsoleteProcesses(t *testing.T) {
	conf := section("p", "run", "process_name=p_%(process_num)d", "numprocs=20", "startsecs=0")
	for range 30 {
		inWorldOfFile(t, conf, func(t *testing.T, w *world, configure func(string)) {
			w.Start()
			_, _, err := w.SetNumprocs(t.Context(), "p", 1)
			configure("")
			changes, unread := w.Reread()
			if err := errors.Join(err, unread, updateAll(t.Context(), w.Supervisor, changes)); err != nil {
				t.Fatal(err)
			}
			expectText(t, "states", w.states(), "")
		})
	}
}
