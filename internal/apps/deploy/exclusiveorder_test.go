package deploy

import (
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

func TestOwnerOfExclusiveProgramGoesFirst(t *testing.T) {
	name := process.ParseNamespec("ledger:ledger")
	exclusive := &process.ReplicaOptions{Count: 1, IsExclusive: true}
	addedOn := func(node string) cluster.ReplicaChange {
		return cluster.ReplicaChange{
			After:                 exclusive,
			Added:                 map[int]string{0: node},
			IncompatibleProcesses: []process.Namespec{name},
		}
	}
	removed := cluster.ReplicaChange{
		Before:                exclusive,
		Holders:               map[int]string{0: "n3"},
		IncompatibleProcesses: []process.Namespec{name},
	}
	tests := []struct {
		name               string
		removesOn          []string
		addsQuorum         bool
		change             cluster.ReplicaChange
		first              string
		parallel           int
		wantOrder, warning string
	}{
		{name: "no successor", removesOn: []string{"n2"}, wantOrder: "n1 n2 n3"},
		{name: "no predecessor", addsQuorum: true, wantOrder: "n1 n2 n3"},
		{name: "to a replica", removesOn: []string{"n2"}, change: addedOn("n2"), wantOrder: "n2 n1 n3"},
		{name: "from a replica", addsQuorum: true, change: removed, wantOrder: "n3 n1 n2"},
		{name: "a rename", removesOn: []string{"n3"}, addsQuorum: true, wantOrder: "n3 n1 n2"},
		{name: "the owner is named", removesOn: []string{"n2"}, change: addedOn("n2"), first: "n2", wantOrder: "n2 n1 n3"},
		{name: "another node is named", removesOn: []string{"n2"}, change: addedOn("n3"), first: "n3",
			wantOrder: "n3 n2 n1", warning: "--first"},
		{name: "the first node changes alone", removesOn: []string{"n2"}, change: addedOn("n1"), parallel: 3,
			wantOrder: "n2 n1 n3"},
		{name: "two owners", removesOn: []string{"n2", "n3"}, change: addedOn("n3"), wantOrder: "n2 n3 n1"},
		{name: "two owners in parallel", removesOn: []string{"n2", "n3"}, change: addedOn("n1"), parallel: 2,
			wantOrder: "n2 n3 n1", warning: "--parallel"},
		{name: "a successor on the first of two owners", removesOn: []string{"n2", "n3"}, change: addedOn("n2"),
			wantOrder: "n2 n3 n1", warning: "only one node"},
	}
	for _, test := range tests {
		draft := &draftOrder{preflights: map[string]preflightResult{}}
		draft.Nodes = []string{"n1", "n2", "n3"}
		draft.Parallel = test.parallel
		draft.Replicas = []cluster.ReplicaChange{test.change}
		for _, node := range draft.Nodes {
			var found preflightResult
			if slices.Contains(test.removesOn, node) {
				found.Replicas.Quorum.Removed = []cluster.QuorumProcess{{Name: name}}
			}
			if test.addsQuorum {
				found.Replicas.Quorum.Added = []cluster.QuorumProcess{{Name: process.ParseNamespec("books:books")}}
			}
			draft.preflights[node] = found
		}
		owners := draft.findOwners()
		draft.putOwnersFirst(owners, test.first)
		draft.warnOfOverlap(owners)
		order, warnings := strings.Join(draft.Nodes, " "), strings.Join(draft.warnings.lines(), "\n")
		if order != test.wantOrder || (warnings == "") != (test.warning == "") || !strings.Contains(warnings, test.warning) {
			t.Errorf("%s: got the order %s and the warnings %q", test.name, order, warnings)
		}
	}
}

func TestEarlyStartOfSuccessorWarns(t *testing.T) {
	old, db := process.ParseNamespec("ledger"), process.ParseNamespec("shop:db")
	step, web := process.ParseNamespec("shop:migrate"), process.ParseNamespec("shop:web")
	sequence := []sequenceChange{
		{Process: db, Kind: addsProcess, Application: 1, Program: 1},
		{Process: step, Kind: addsStep, Application: 1, Program: 2},
		{Process: web, Kind: restartsCopy, Application: 1, Program: 3},
	}
	for name, test := range map[string]struct {
		added, removed []cluster.QuorumProcess
		wantsWarning   bool
	}{
		"a service before the step": {
			added:        []cluster.QuorumProcess{{Name: db}},
			removed:      []cluster.QuorumProcess{{Name: old}},
			wantsWarning: true,
		},
		"only the step":  {added: []cluster.QuorumProcess{{Name: step}}, removed: []cluster.QuorumProcess{{Name: old}}},
		"no successor":   {removed: []cluster.QuorumProcess{{Name: old}}},
		"no predecessor": {added: []cluster.QuorumProcess{{Name: db}}},
	} {
		found := preflightResult{Sequence: sequence}
		found.Replicas.Quorum = cluster.QuorumChanges{Added: test.added, Removed: test.removed}
		draft := &draftOrder{preflights: map[string]preflightResult{"n1": found}}
		draft.Nodes = []string{"n1"}
		draft.planPrelude(&cluster.View{})
		warnings := strings.Join(draft.warnings.lines(), "\n")
		if strings.Contains(warnings, "ledger may run beside its successor, because shop:db starts") != test.wantsWarning {
			t.Errorf("%s: got the warnings %q", name, warnings)
		}
	}
}

func TestOlderOwnerWarns(t *testing.T) {
	removed := cluster.ReplicaChange{
		Program:               process.ParseNamespec("ledger"),
		Before:                &process.ReplicaOptions{Count: 1, IsExclusive: true},
		Holders:               map[int]string{0: "n2"},
		IncompatibleProcesses: []process.Namespec{process.ParseNamespec("books")},
	}
	for older, wantsWarning := range map[string]bool{"n2": true, "n3": false} {
		draft := &draftOrder{}
		draft.Nodes, draft.Replicas = []string{"n1", "n2", "n3"}, []cluster.ReplicaChange{removed}
		node := &cluster.InstanceView{State: cluster.InstanceRunning}
		node.Nick, node.Modes.Protocol = older, cluster.EarlyStepsProtocol
		draft.warnOfOlderNodes(&cluster.View{Instances: []*cluster.InstanceView{node}}, "n1")
		warnings := strings.Join(draft.warnings.lines(), "\n")
		if strings.Contains(warnings, "ledger may run beside its successor, because n2 runs an earlier") != wantsWarning {
			t.Errorf("%s is older: got the warnings %q", older, warnings)
		}
	}
}
