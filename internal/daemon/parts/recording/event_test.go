package recording

import (
	"testing"

	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/state/history"
)

func TestEventAndOutcomeOfChange(t *testing.T) {
	schedule := process.Cause{Why: "any wording", Kind: caller.ReasonSchedule}
	user := process.Cause{By: caller.Caller{User: "ann", Address: caller.Unix}}
	for _, tt := range []struct {
		name    string
		info    process.Info
		event   history.Event
		outcome string
	}{
		{"restart", process.Info{State: process.Starting}, history.EventRestart, ""},
		{"request", process.Info{State: process.Starting, Cause: user}, history.EventOther, ""},
		{"schedule", process.Info{State: process.Starting, Cause: schedule}, history.EventScheduledStart, ""},
		{"memory", process.Info{State: process.Stopping, Cause: process.Cause{Kind: caller.ReasonMemory}},
			history.EventMemoryRestart, ""},
		{"success", process.Info{State: process.Exited, Expected: true, How: "exit status 0"},
			history.EventOther, "exit status 0"},
		{"crash", process.Info{State: process.Exited, SpawnErr: "Bad exit code 3", How: "exit status 3"},
			history.EventUnexpectedExit, "exit status 3"},
		{"failed start", process.Info{State: process.Fatal, SpawnErr: "no such file", Cause: schedule},
			history.EventOther, "no such file"},
		{"stop", process.Info{State: process.Stopped, How: "terminated by SIGTERM", Cause: user},
			history.EventOther, "terminated by SIGTERM, by ann from unix"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			if event, how := changeEvent(&tt.info), outcome(&tt.info); event != tt.event || how != tt.outcome {
				t.Errorf("got %q and %q, want %q and %q", event, how, tt.event, tt.outcome)
			}
		})
	}
}

func TestDescribeAddedGroup(t *testing.T) {
	for processes, want := range map[string]string{"": "group shop was added", "a, b": "group shop was added: a, b"} {
		if got := describeAddedGroup("shop", processes); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
