package recording

import (
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/process"
)

func TestRetriesRaiseOneAlarm(t *testing.T) {
	var known outages
	spec := &process.Spec{AppDefaults: process.AppDefaults{RetriesFatal: true}}
	now := time.Now()
	for i, step := range []struct {
		after time.Duration
		state process.State
		want  string
	}{
		{state: process.Fatal, want: "fatal"},
		{after: time.Minute, state: process.Starting},
		{state: process.Fatal},
		{state: process.Running},
		{state: process.Fatal, want: "fatal"},
		{after: time.Hour, state: process.Fatal, want: "fatal"},
	} {
		now = now.Add(step.after)
		if got := known.alarmFor(&process.Info{Name: "web_0", State: step.state}, spec, now); got != step.want {
			t.Errorf("step %d: the alarm is %q, want %q", i, got, step.want)
		}
	}
}
