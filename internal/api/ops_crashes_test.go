package api

import (
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/state/history"
)

func TestCrashWindow(t *testing.T) {
	const crashID = 500
	crashed := time.Now()
	for _, tt := range []struct {
		name            string
		interval        time.Duration // interval is the time between two records.
		firstID, lastID int
	}{
		{
			name:     "many records",
			interval: time.Second,
			firstID:  crashID - maxContextRecords,
			lastID:   crashID + maxContextRecords - 1,
		},
		{name: "few records", interval: crashContextTime / 3, firstID: crashID - 3, lastID: crashID + 2},
	} {
		t.Run(tt.name, func(t *testing.T) {
			w := newCrashWindow(crashed)
			for id := 2 * crashID; id > 0; id-- {
				w.offer(&history.Record{ID: id, Time: history.FormatTime(crashed.Add(time.Duration(id-crashID) * tt.interval))})
			}
			got := w.records()
			if len(got) != tt.lastID-tt.firstID+1 || got[0].ID != tt.firstID || got[len(got)-1].ID != tt.lastID {
				t.Errorf("got %v, want the records %d to %d", got, tt.firstID, tt.lastID)
			}
		})
	}
}
