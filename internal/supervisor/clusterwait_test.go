package supervisor

import (
	"context"
	"testing"
	"testing/synctest"

	"github.com/supvisors/supvisors/internal/intent"
	"github.com/supvisors/supvisors/internal/process"
)

// The node has no dependency graph, because all dependents of db are on other nodes.
func TestStopWaitsForDependentsOnOtherNodes(t *testing.T) {
	for name, end := range map[string]func(w *replicaWorld, stopDependents func()){
		"the dependents stop": func(_ *replicaWorld, stopDependents func()) { stopDependents() },
		"the daemon is upgraded": func(w *replicaWorld, _ func()) {
			w.upgrade(func() {})
			w.Supervisor.Start()
		},
	} {
		t.Run(name, func(t *testing.T) {
			withReplicas(t, "[program:db]\ncommand=/bin/cat\nstartsecs=0\n", nil, func(t *testing.T, w *replicaWorld) {
				stopped := make(chan struct{})
				w.awaitDependents = func(ctx context.Context) {
					select {
					case <-stopped:
					case <-ctx.Done():
					}
				}
				db := process.Namespec{Group: "db", Process: "db"}
				isHeld := func() bool {
					synctest.Wait()
					p, err := w.Process(db)
					w.must(err)
					return p.Info.State == process.Stopping && p.Info.Needy
				}
				synctest.Wait()
				w.must(w.StopProcess(t.Context(), intent.Command{}, db, false))
				if !isHeld() {
					t.Fatal("db does not wait for its dependents")
				}
				end(w, func() { close(stopped) })
				if isHeld() {
					t.Error("db still waits")
				}
			})
		})
	}
}
