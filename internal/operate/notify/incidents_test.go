package notify

import (
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/state/history"
)

func TestOpeningKeepsAnAlarmThatPrecedesTheList(t *testing.T) {
	in, now := newIncidents("n1", nil), time.Now()
	alarm := &history.Record{Text: "backup is EXITED"}
	for _, s := range []sighting{
		{stageID: stageID{key: "program/backup"}, alarm: alarm},
		{stageID: stageID{key: "program/backup", stage: "failing"}, isListed: true},
	} {
		in.observe(observation{sightings: []sighting{s}}, now)
	}
	if due := in.due(now); len(due) != 1 || due[0].alarm != alarm {
		t.Errorf("got %+v, want one notice with the alarm", due)
	}
}
