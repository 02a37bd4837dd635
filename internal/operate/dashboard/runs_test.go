package dashboard

import (
	"slices"
	"testing"

	records "github.com/supvisors/supvisors/internal/state/history"
)

func TestParallelRunsGetTheirOwnResults(t *testing.T) {
	list := []records.Record{
		{State: "STARTING", Event: records.EventScheduledStart},
		{State: "RUNNING", PID: 1},
		{State: "RUNNING", PID: 2, Event: records.EventParallelStart},
		{State: "RUNNING", PID: 3, Event: records.EventParallelStart},
		{Event: records.EventSkippedRun, Outcome: "the limit"},
		{Event: records.EventSkippedRun, Outcome: "the limit"},
		{Event: records.EventMissedRun, Outcome: "a clock"},
		{State: "EXITED", PID: 9, Outcome: "of a run that began before these records"},
		{State: "EXITED", PID: 2, Event: records.EventUnexpectedExit, Outcome: "exit status 2"},
		{State: "EXITED", PID: 1, Outcome: "exit status 0"},
	}
	for i := range list {
		list[i].Kind = records.Process
	}
	var got []string
	for _, run := range runsOf(list) {
		got = append(got, run.Result+": "+run.How)
	}
	want := []string{"missed: a clock", "skipped: the limit", "running: ", "failed: exit status 2", "succeeded: exit status 0"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
