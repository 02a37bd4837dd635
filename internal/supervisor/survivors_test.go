package supervisor

import (
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/process"
)

func TestIsOfPresentRun(t *testing.T) {
	start := time.Now()
	plain, prepared := &process.Spec{}, &process.Spec{}
	prepared.Hooks[process.PreStart], prepared.HookTimeout = "/bin/true", time.Minute
	first := process.Info{State: process.Running, PID: 12, Start: start}
	second := process.Info{State: process.Running, PID: 12, Start: start, Stop: start.Add(-5 * time.Second)}
	for _, c := range []struct {
		name       string
		spec       *process.Spec
		info       process.Info
		sinceStart time.Duration
		want       bool
	}{
		{"helper of the program", plain, first, time.Second, true},
		{"older than the program", plain, first, -time.Second, false},
		{"helper of pre_start", prepared, second, -time.Second, true},
		{"pre_start still runs", prepared, process.Info{State: process.Starting, Start: start}, time.Second, true},
		{"helper of the last run", prepared, second, -6 * time.Second, false},
		{"older than pre_start can be", prepared, first, -2 * time.Minute, false},
		{"program has ended", prepared, process.Info{State: process.Exited, Start: start}, time.Second, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			if got := belongsToCurrentRun(start.Add(c.sinceStart), c.spec, &c.info); got != c.want {
				t.Errorf("got %t, want %t", got, c.want)
			}
		})
	}
}
