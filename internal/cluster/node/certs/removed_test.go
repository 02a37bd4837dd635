package certs

import "testing"

func TestRemovalOutranksChangesOfAddress(t *testing.T) {
	member := Member{Change: 1, Nick: "n3", Identifier: "n3:9001", Address: "192.0.2.3:9001"}
	removed := Shared{}.With("key", member.WithRemoved(true))
	member.Change += 5
	member.Address = "192.0.2.9:9001"
	merged, _ := Shared{}.With("key", member).Merge(removed)
	if !merged.Nodes["key"].Removed {
		t.Fatal("the new address has undone the removal")
	}
	merged, _ = removed.Merge(merged.With("key", merged.Nodes["key"].WithRemoved(false)))
	if merged.Nodes["key"].Removed {
		t.Error("the removal has outlasted the readmission")
	}
}
