package history

import (
	"encoding/json"
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"time"
)

func TestRecordOfEarlierReleaseGetsEvent(t *testing.T) {
	for _, tt := range []struct {
		kind        Kind
		state, text string
		event       Event
		outcome     string
	}{
		{Process, "STARTING", "web is STARTING: started again by itself", EventRestart, ""},
		{Process, "STARTING", "job is STARTING: started by its schedule", EventScheduledStart, ""},
		{Process, "STARTING", "web is STARTING: by ops from unix", EventOther, ""},
		{Process, "EXITED", "job is EXITED: exit status 3, not expected", EventUnexpectedExit, "exit status 3"},
		{Process, "FATAL", "job is FATAL: no such file, started by its schedule", EventOther, "no such file"},
		{Process, "RUNNING", "web is unhealthy: timeout", EventUnhealthy, ""},
		{Process, "STOPPING", "web is STOPPING: memory_restart: it has 9.0 MB", EventMemoryRestart, ""},
		{Master, "FAILED", "n2 is lost: it does not answer", EventNodeLost, ""},
		{Master, "", "n1 is the Master, after n2", EventMasterChanged, ""},
		{Command, "", "echo n2 is lost", EventOther, ""},
	} {
		t.Run(tt.text, func(t *testing.T) {
			dir := t.TempDir()
			line, err := json.Marshal(Record{
				ID:    1,
				Time:  FormatTime(time.Now()),
				Kind:  tt.kind,
				State: tt.state,
				Text:  tt.text,
			})
			if err != nil {
				t.Fatal(err)
			}
			if err := os.WriteFile(filepath.Join(dir, "other-000000000001.jsonl"), append(line, '\n'),
				0o600); err != nil {
				t.Fatal(err)
			}
			log, err := Open(dir, Limits{}, slog.New(slog.DiscardHandler))
			if err != nil {
				t.Fatal(err)
			}
			defer log.Close()
			log.Add(Record{Kind: tt.kind, State: tt.state, Text: tt.text})

			got := log.Select(Query{})
			if len(got) != 2 {
				t.Fatalf("got %d records, want 2", len(got))
			}
			if got[0].Event != tt.event || got[0].Outcome != tt.outcome {
				t.Errorf("old record: got %q and %q, want %q and %q", got[0].Event, got[0].Outcome, tt.event,
					tt.outcome)
			}
			if got[1].Event != EventOther {
				t.Errorf("new record: got %q, want %q, because its text does not count", got[1].Event, EventOther)
			}
		})
	}
}
