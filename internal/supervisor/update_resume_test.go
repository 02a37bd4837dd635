package supervisor

import (
	"context"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/process"
)

func TestFailedUpdateRestartsOldProcesses(t *testing.T) {
	old := grouped("a linger 3", "b linger 3", "c run")
	inWorldOfFile(t, old, func(t *testing.T, w *world, configure func(string)) {
		w.Start()
		time.Sleep(2 * time.Second)
		configure(grouped("a run", "b run", "c linger 3"))
		if _, err := w.Reread(); err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if err := w.UpdateGroup(ctx, "g", func() {}); err == nil {
			t.Fatal("the update has succeeded before the old processes have stopped")
		}
		_ = w.StopProcess(t.Context(), byName, ns("g:b"), false) // A process that is already stopping is "not running".
		time.Sleep(10 * time.Second)
		want := map[string]process.State{"a": process.Running, "b": process.Stopped, "c": process.Running}
		for _, p := range w.Processes() {
			if p.Info.State != want[p.Info.Name] {
				t.Errorf("%s is %s, want %s", p.Info.Name, p.Info.State, want[p.Info.Name])
			}
		}
	})
}
