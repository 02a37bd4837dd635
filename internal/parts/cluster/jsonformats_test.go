package cluster

import (
	"encoding/json"
	"os"
	"testing"

	"github.com/supvisors/supvisors/internal/cluster/settings"
	"github.com/supvisors/supvisors/internal/testutil/formattest"
)

func TestJSONFormats(t *testing.T) {
	formattest.Check[availabilityRecord](t, "place")
	formattest.Check[frozenRecords](t, "frozen")
	formattest.Check[storedSettings](t, "settings")
	formattest.Check[SavedCluster](t, "handover")
}

// TestStoredHostStop pins the name of the kind, which a round trip cannot do, because unknown kinds survive it too.
func TestStoredHostStop(t *testing.T) {
	data, err := os.ReadFile("testdata/formats/settings.418ccc0.json")
	if err != nil {
		t.Fatal(err)
	}
	var stored storedSettings
	if err := json.Unmarshal(data, &stored); err != nil {
		t.Fatal(err)
	}
	key := settings.Key{Application: "shop", Kind: settings.HostStop, Name: "web/0"}
	if mark, _ := settings.NewSet(stored.Records).Get(key); mark.Value != "n1" {
		t.Errorf("got the record %+v, want a host stop of n1", mark)
	}
}
