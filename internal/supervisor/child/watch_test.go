package child

import (
	"runtime"
	"testing"

	"github.com/supvisors/supvisors/internal/process"
)

// Published states are retained only while a Watch can still reach them.
func TestStepsAreKeptOnlyForAWatch(t *testing.T) {
	a := &Actor{cfg: Config{Shared: &Shared{}}}
	step := func() { a.publish(process.Info{PID: a.PID() + 1}) }
	w := a.Watch()
	for range 3 {
		runtime.GC()
		step()
	}
	for want := 1; want <= 3; want++ {
		if info, err := w.Next(t.Context()); err != nil || info.PID != want {
			t.Fatalf("step %d has pid %d, error %v", want, info.PID, err)
		}
	}
	runtime.GC()
	if n := testing.AllocsPerRun(100, step); n > 0 {
		t.Errorf("a step without a Watch takes %v allocations", n)
	}
	if got := a.Watch().Info().PID; got != a.PID() {
		t.Errorf("a new Watch begins with pid %d, want %d", got, a.PID())
	}
}
