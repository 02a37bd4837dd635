package plan

import (
	"maps"
	"slices"
	"testing"
)

// The previous release ranks and classifies the kinds this way, and all nodes of a cluster must agree.
func TestKindsAgreeWithPreviousRelease(t *testing.T) {
	if want := slices.Sorted(maps.Keys(kinds)); !slices.Equal(byPriority, want) {
		t.Errorf("byPriority is %v, want %v", byPriority, want)
	}
	for kind := range kinds {
		if got, want := kind.IsRequest(), kind >= Rollout; got != want {
			t.Errorf("IsRequest of kind %d is %t, want %t", kind, got, want)
		}
		if got, want := kind.IsAutomatic(), kind <= Sequence; got != want {
			t.Errorf("IsAutomatic of kind %d is %t, want %t", kind, got, want)
		}
		if got, want := kind.IsSpeculative(), kind <= Created; got != want {
			t.Errorf("IsSpeculative of kind %d is %t, want %t", kind, got, want)
		}
	}
}
