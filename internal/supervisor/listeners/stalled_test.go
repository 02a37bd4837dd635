package listeners

import (
	"testing"
	"time"
)

func TestDiagnoseStall(t *testing.T) {
	const ready, rejects = "a says READY\n", "a says RESULT 4\nFAILREADY\n"
	for name, tt := range map[string]struct {
		steps []string
		after time.Duration
		want  StallCause
	}{
		"idle":             {steps: []string{ready}, after: time.Hour},
		"no event waits":   {steps: []string{ready, "event x"}, after: time.Hour},
		"slow":             {steps: []string{ready, "event x", "event y"}, after: shortStallTimeout},
		"restarted":        {steps: []string{"a says hello\n", "a STARTING", "a RUNNING"}},
		"stopped":          {steps: []string{"a says hello\n", "a STOPPED"}},
		"prints to stdout": {steps: []string{"a says hello\n"}, want: StallBrokenProtocol},
		"never ready":      {steps: []string{"event x"}, after: shortStallTimeout, want: StallNotReady},
		"hangs":            {steps: []string{ready, "event x", "event y"}, after: stallTimeout, want: StallNoResult},
		"rejects": {
			steps: []string{ready, "event x", rejects, rejects}, after: stallTimeout, want: StallRejecting,
		},
		"loses events": {
			steps: []string{ready, "event x", "event y", "event z"}, after: shortStallTimeout, want: StallNoResult,
		},
	} {
		t.Run(name, func(t *testing.T) {
			b := newBench(2, "a")
			b.d.after = func(time.Duration, func()) {}
			b.play(t, "a STARTING", "a RUNNING")
			b.play(t, tt.steps...)
			if got, _ := b.d.diagnoseStall(b.d.members[0], time.Now().Add(tt.after)); got != tt.want {
				t.Errorf("got the cause %d, want %d", got, tt.want)
			}
		})
	}
}
