package supervisor

import (
	"testing"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process"
)

// The previous release hands over no OptOuts, so they must come from the files that it had read last.
func TestOptOutsComeFromLoadedFilesInUpgrade(t *testing.T) {
	want := process.OptOuts{KeepsTree: true}
	written := program("a", "run", func(spec *process.Spec) { spec.OptOuts = want })
	inWorld(t, []config.Group{written}, func(t *testing.T, w *world) {
		saved := SavedGroup{Config: program("a", "run"), Processes: make([]SavedProcess, 1)}
		w.restoreOptOuts(&saved)
		if got := saved.Processes[0].Actor.Memory.OptOuts; got != want {
			t.Errorf("got %+v, want %+v", got, want)
		}
	})
}
