package identity

import (
	"encoding/json"
	"testing"
)

func TestSummaryForRelease07(t *testing.T) {
	got, err := json.Marshal(AppSummary{Cluster: "a"}.ForRelease07())
	if want := `{"cluster":"a","knows_changes":true}`; err != nil || string(got) != want {
		t.Errorf("got %s and the error %v, want %s", got, err, want)
	}
}
