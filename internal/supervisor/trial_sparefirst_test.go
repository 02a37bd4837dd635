package supervisor

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/process"
)

// listRestarted returns the sorted names of the processes in before whose children have changed.
func (w *replicaWorld) listRestarted(before map[process.Namespec]processState) string {
	var names []string
	for name, state := range before {
		if w.readStates()[name].info.PID != state.info.PID {
			names = append(names, name.Process)
		}
	}
	slices.Sort(names)
	return strings.Join(names, " ")
}

func TestSparesPrecedeAllButTheirDependencies(t *testing.T) {
	for options, wantEarly := range map[string]string{"": "", ";depends_on=db": "db", ";restart_with=db": ""} {
		programs := func(command string) string {
			return grouped("cron "+command, "db "+command, "web "+command+";replicas=1"+options)
		}
		withReplicas(t, programs("run"), nil, func(t *testing.T, w *replicaWorld) {
			w.run(0)
			time.Sleep(time.Minute)
			before := w.readStates()
			w.configure(programs("run 2"))
			trial := w.NewTrial(t.Context(), TrialConfig{})
			defer trial.Close()
			trial.ProveSparesFirst([]process.Namespec{ns("g:web")}, func() error {
				w.run(1)
				expectText(t, "restarted before the spare"+options, w.listRestarted(before), wantEarly)
				if slices.Contains(w.Stale(), ns("g:web_1")) {
					t.Error("the spare has the old version")
				}
				return nil
			})
			trial.Update(allGroups)
			w.must(trial.Soak(t.Context(), soak))
			expectText(t, "restarted", w.listRestarted(before), "cron db web_0")
			expectText(t, "states", w.states(), "g:cron RUNNING, g:db RUNNING, g:web_0 RUNNING, g:web_1 RUNNING")
		})
	}
}

func TestFailedSpareAndRollbackKeepAllPIDs(t *testing.T) {
	old := grouped("cron run", "web run;replicas=1;port=auto")
	for _, port := range []string{"auto", "8000"} {
		withReplicas(t, old, nil, func(t *testing.T, w *replicaWorld) {
			w.must(w.AddReplica(t.Context(), ns("g:web"), 0, process.FirstAutoPort))
			w.must(w.StartReplica(t.Context(), ns("g:web_0")))
			time.Sleep(time.Minute)
			before := w.readStates()

			w.configure(grouped("cron run 2", "web run 2;replicas=1;port="+port))
			failure := errors.New("the spare has failed")
			trial := w.NewTrial(t.Context(), TrialConfig{})
			trial.ProveSparesFirst([]process.Namespec{ns("g:web")}, func() error { return failure })
			trial.Update(allGroups)
			trial.Close()
			if !errors.Is(trial.Err(), failure) {
				t.Errorf("the trial ends with %v", trial.Err())
			}

			w.configure(old)
			rollback := w.NewTrial(t.Context(), TrialConfig{Lenient: true})
			defer rollback.Close()
			rollback.Update(allGroups)
			w.must(rollback.Soak(t.Context(), 0))
			expectText(t, "restarted with port="+port, w.listRestarted(before), "")
		})
	}
}
