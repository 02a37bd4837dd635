package recording

import (
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/process"
)

func TestAlarmOfMemoryRestart(t *testing.T) {
	memory := process.Cause{Why: "memory_restart", Kind: caller.ReasonMemory}
	flapping := time.Now().Add(time.Hour)
	for name, c := range map[string]struct {
		info process.Info
		want string
	}{
		"the stop":      {info: process.Info{State: process.Stopping, Cause: memory}, want: config.NotifyUnhealthy},
		"the next run":  {info: process.Info{State: process.Running, Cause: memory}},
		"a user's stop": {info: process.Info{State: process.Stopping}},
		"a loop": {info: process.Info{State: process.Stopping, Cause: memory, FlappingUntil: flapping},
			want: config.NotifyFlapping},
	} {
		if got := alarm(&c.info); got != c.want {
			t.Errorf("%s: got the alarm %q, want %q", name, got, c.want)
		}
	}
}
