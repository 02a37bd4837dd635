package cluster

import (
	"testing"

	"github.com/supvisors/supvisors/internal/cluster/settings"
	"github.com/supvisors/supvisors/internal/process"
)

// TestCompareRanks checks that each fact outweighs all that follow it.
func TestCompareRanks(t *testing.T) {
	facts := []struct {
		name string
		add  func(*copyRank)
	}{
		{name: "live data", add: func(r *copyRank) { r.hasLiveData = true }},
		{name: "staying", add: func(r *copyRank) { r.isStaying = true }},
		{name: "lease", add: func(r *copyRank) { r.hasLease = true }},
		{name: "child", add: func(r *copyRank) { r.hasChild = true }},
		{name: "active", add: func(r *copyRank) { r.isActive = true }},
		{name: "version", add: func(r *copyRank) { r.hasVersion = true }},
		{name: "latest deploy", add: func(r *copyRank) { r.hasLatestDeploy = true }},
		{name: "restarts", add: func(r *copyRank) { r.knowsRestarts = true }},
		{name: "serving", add: func(r *copyRank) { r.worth = worthMuch }},
		{name: "age", add: func(r *copyRank) { r.age = 60 }},
	}
	for i, fact := range facts {
		var winner, loser copyRank
		fact.add(&winner)
		for _, later := range facts[i+1:] {
			later.add(&loser)
		}
		if compareRanks(winner, loser) >= 0 || compareRanks(loser, winner) <= 0 {
			t.Errorf("%s does not outweigh the facts after it", fact.name)
		}
	}
}

func TestUntrackedChildMissesNoRestart(t *testing.T) {
	restart := settings.BeginRestart("shop", "web", "n1")
	restart.Clock = 7
	info := &ProcessInfo{State: process.Running, PID: 100}
	r := &replica{copies: []*replicaCopy{{info: info}}}
	if r.missesAny([]settings.Record{restart}) {
		t.Error("the child of a node that tracks no restarts has to be replaced")
	}
	info.Replica.TracksRestarts = true
	if !r.missesAny([]settings.Record{restart}) {
		t.Error("a child that does not know the restart may stay")
	}
}
