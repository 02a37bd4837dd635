package clustering

import (
	"encoding/json"
	"os"
	"testing"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/settings"
	"github.com/supvisors/supvisors/internal/testutil/formattest"
)

func TestJSONFormats(t *testing.T) {
	formattest.Check[availabilityRecord](t, "place")
	formattest.Check[storedAssignments](t, "assignments")
	formattest.Check[frozenRecords](t, "frozen")
	formattest.Check[cluster.StoredRecords](t, "managed")
	formattest.Check[storedSettings](t, "settings")
	formattest.Check[SavedCluster](t, "handover")
	formattest.Check[managedQuery](t, "managed-query")
	formattest.Check[managedAnswer](t, "managed-answer")
}

func readStoredSettings(t *testing.T, file string) settings.Set {
	t.Helper()
	data, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	var stored storedSettings
	if err := json.Unmarshal(data, &stored); err != nil {
		t.Fatal(err)
	}
	return settings.NewSet(stored.Records)
}

// TestStoredHostStop pins the name of the kind, which a round trip cannot do, because unknown kinds survive it too.
func TestStoredHostStop(t *testing.T) {
	key := settings.Key{Application: "shop", Kind: settings.HostStop, Name: "web/0"}
	if mark, _ := readStoredSettings(t, "testdata/formats/settings.0.2-host-stop.json").Get(key); mark.Value != "n1" {
		t.Errorf("got the record %+v, want a host stop of n1", mark)
	}
}

// TestStoredTaskRuns is like TestStoredHostStop, for the runs of manual tasks.
func TestStoredTaskRuns(t *testing.T) {
	runs := readStoredSettings(t, "testdata/formats/settings.0.3-task-runs.json").List("shop", settings.TaskRun)
	if len(runs) != 2 || runs[0].Value != settings.Succeeded || runs[1].Value != settings.Begun {
		t.Errorf("got the records %+v, want a run that has succeeded and one that has begun", runs)
	}
	runs = readStoredSettings(t, "testdata/formats/settings.0.4-task-failures.json").List("shop", settings.TaskRun)
	if len(runs) != 2 || runs[0].Value != settings.Failed || runs[1].Value != settings.Pending {
		t.Errorf("got the records %+v, want a run that has failed and one that is pending", runs)
	}
}
