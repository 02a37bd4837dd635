package datadir

import (
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/state"
)

func TestExportsOfOlderReleaseAreUnknown(t *testing.T) {
	top := t.TempDir()
	writeFiles(t, top, map[string]string{"apps/free/in-use": "1"})
	folder, err := state.OpenFolder(top)
	must(t, err)
	defer folder.Close()
	must(t, folder.Save(recordsFile, records{Apps: map[string]Record{"sticky": {}}}))
	for boot := range 2 {
		store, err := Load(folder, "n1")
		must(t, err)
		for app, want := range map[string]Export{"sticky": {IsUnknown: true}, "free": {IsUnknown: true}, "new": {}} {
			if got := store.Dir(app).Record().Export; got != want {
				t.Errorf("%s at boot %d: got %+v, want %+v", app, boot, got, want)
			}
		}
		writeFiles(t, top, map[string]string{"apps/new/in-use": "1"})
		must(t, store.BeginRecordingExports())
	}
}

func TestNewestExportCounts(t *testing.T) {
	taken := time.Now().Add(-time.Hour)
	later := taken.Add(time.Minute)
	for before, want := range map[Export]time.Time{
		{}:                             taken,
		{IsUnknown: true}:              taken,
		{Time: later}:                  later,
		{Time: taken.AddDate(1, 0, 0)}: taken,
	} {
		got := before
		got.Add(taken)
		if got != (Export{Time: want}) {
			t.Errorf("after %+v: got %+v, want %v", before, got, want)
		}
	}
}
