package stored

import (
	"log/slog"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/supvisors/supvisors/internal/state/history/eventlog"
	"github.com/supvisors/supvisors/internal/state/history/usage"
)

// A daemon keeps its event log for 30 days, and the resource usage for a week. These tests therefore open both without
// a daemon, at the time when the fixture was made.

// openInTime runs a subtest for each release, whose clock shows the time at which the nodes stopped.
func openInTime(t *testing.T, names []string, test func(t *testing.T, f fixture, state string)) {
	for _, release := range names {
		t.Run(release, func(t *testing.T) {
			f := unpack(t, release, t.TempDir())
			synctest.Test(t, func(t *testing.T) {
				time.Sleep(time.Until(time.Unix(f.facts.Time, 0)))
				test(t, f, filepath.Join(f.folder, nodeNames[0], stateFolder))
			})
		})
	}
}

func TestEventLog(t *testing.T) {
	openInTime(t, releases, func(t *testing.T, f fixture, state string) {
		log := eventlog.Open(filepath.Join(state, "events.jsonl"), eventlog.Limits{}, slog.New(slog.DiscardHandler))
		defer log.Close()
		var got []string
		for record := range log.Select(nil, time.Time{}) {
			got = append(got, record.Message)
		}
		want := f.facts.Events
		if len(want) == 0 || !slices.Equal(got[:min(len(got), len(want))], want) {
			t.Errorf("got the events %q, want them to begin with %q", got, want)
		}
	})
}

func TestResourceUsage(t *testing.T) {
	openInTime(t, releasesSince("0.1b"), func(t *testing.T, _ fixture, state string) {
		recorder := usage.New(usage.Config{
			Path:   filepath.Join(state, "usage.jsonl"),
			Claim:  func() error { return nil },
			Logger: slog.New(slog.DiscardHandler),
		})
		defer recorder.Close()
		history, err := recorder.Read(t.Context(), []string{"antenna"}, time.Hour)
		if err != nil {
			t.Fatal(err)
		}
		var uptime float64
		for _, seconds := range history.Programs["antenna"].Up {
			uptime += seconds
		}
		if uptime < 60 {
			t.Errorf("uptime of antenna: got %v s, want at least a minute in %+v", uptime, history.Programs)
		}
	})
}
