package certs

import "testing"

func TestMergeRestoresWhatRelease07Drops(t *testing.T) {
	final := Member{Change: removalStep, Removed: true, IsFinal: true, Protocol: 7}
	for _, tt := range []struct {
		name          string
		relayed, want Member
	}{
		{"the same entry", Member{Change: removalStep, Removed: true}, final},
		{
			"a change by the removed node",
			Member{Change: removalStep + 1, Removed: true},
			Member{Change: removalStep + 1, Removed: true, IsFinal: true},
		},
		{"a readmission", Member{Change: 2 * removalStep}, Member{Change: 2 * removalStep}},
		{"a later removal", Member{Change: 3 * removalStep, Removed: true}, Member{Change: 3 * removalStep, Removed: true}},
	} {
		ours, theirs := Shared{}.With("key", final), Shared{}.With("key", tt.relayed)
		there, _ := ours.Merge(theirs)
		back, _ := theirs.Merge(ours)
		if there.Nodes["key"] != tt.want || back.Nodes["key"] != tt.want {
			t.Errorf("%s: got %+v and %+v, want %+v", tt.name, there.Nodes["key"], back.Nodes["key"], tt.want)
		}
	}
	relayed := Shared{}.Revoke("key", Member{Nick: "n1", Authority: true})
	merged, changed := relayed.Merge(Shared{}.Revoke("key", final))
	want := Member{Nick: "n1", Authority: true, Removed: true, IsFinal: true}
	if !changed || merged.Revoked["key"] != want {
		t.Errorf("a revoked node: got %+v, want %+v", merged.Revoked["key"], want)
	}
	if _, changed := merged.Merge(relayed); changed {
		t.Error("an entry without the flags has changed the state")
	}
}

func TestFindRemoved(t *testing.T) {
	member := func(nick string, joined int64, isRemoved bool) Member {
		return Member{Nick: nick, Identifier: nick + ":1", Joined: joined, Removed: isRemoved}
	}
	s := Shared{
		Nodes: map[string]Member{"a": member("pending", 1, true), "b": member("back", 2, false)},
		Revoked: map[string]Member{
			"c": member("gone", 1, false),
			"d": member("gone", 2, true),
			"e": member("stolen", 1, true),
			"f": member("stolen", 2, false),
			"g": {Nick: "back", Identifier: "elsewhere:1", Removed: true},
		},
	}
	for _, tt := range []struct {
		name                 string
		isRemoved, isRevoked bool
	}{
		{"pending", true, false},
		{"gone", true, true},
		{"gone:1", true, true},
		{"stolen", false, false},
		{"back", false, false},
		{"unknown", false, false},
	} {
		for range 20 { // The result must not depend on the order of a map.
			if got, isRevoked := s.FindRemoved(tt.name); got.Removed != tt.isRemoved || isRevoked != tt.isRevoked {
				t.Fatalf("%s: got %+v, and isRevoked is %v", tt.name, got, isRevoked)
			}
		}
	}
}

func TestFinalRemovalAppliesToOneHost(t *testing.T) {
	s := Shared{}.With("new", Member{Nick: "n1"}).Revoke("old", Member{Nick: "n1"}).Revoke("stolen", Member{Nick: "n2"})
	s = s.WithFinalRemoval("n1").WithFinalRemoval("n1").WithFinalRemoval("n2")
	want := Member{Nick: "n1", Change: removalStep, Removed: true, IsFinal: true}
	if s.Nodes["new"] != want || s.IsRemovedForGood("old") || !s.IsRemovedForGood("stolen") {
		t.Errorf("got the members %+v and the revoked nodes %+v", s.Nodes, s.Revoked)
	}
}
