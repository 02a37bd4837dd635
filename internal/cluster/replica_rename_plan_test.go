package cluster

import (
	"cmp"
	"fmt"
	"testing"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/process/domain"
)

func TestRelatePrograms(t *testing.T) {
	type options = process.ReplicaOptions
	exclusive, single, job := options{IsExclusive: true}, options{MaxPerNode: 1}, options{IsJob: true}
	exclusiveJob := options{IsExclusive: true, IsJob: true}
	tests := []struct {
		name             string
		before, after    options
		oldHost, newHost string
		newName          string
		hasData          bool
		wantsPredecessor bool
		wantIncompatible string
	}{
		{name: "plain programs may overlap", wantIncompatible: "[]"},
		{name: "exclusive programs", before: exclusive, after: exclusive, wantIncompatible: "[{shop:old false false}]"},
		{name: "only one is exclusive", after: exclusive, wantIncompatible: "[]"},
		{name: "jobs", before: job, after: job, wantIncompatible: "[{shop:old false false}]"},
		{name: "a job on all nodes replaces no service", before: exclusive, after: job, wantIncompatible: "[]"},
		{name: "exclusive programs of two groups", before: exclusive, after: exclusive, newName: "books:new",
			wantIncompatible: "[{shop:old false false}]"},
		{name: "an exclusive job replaces an exclusive service", before: exclusive, after: exclusiveJob,
			newName: "books:new", wantIncompatible: "[{shop:old false true}]"},
		{name: "other jobs of two groups", before: job, after: job, newName: "books:new", wantIncompatible: "[]"},
		{name: "limits in two groups", before: single, after: single, newName: "books:new", wantIncompatible: "[]"},
		{name: "a worker replaces no site", before: single, after: single, oldHost: "a", wantIncompatible: "[]"},
		{name: "the same domain", oldHost: "a", newHost: "a", wantsPredecessor: true, wantIncompatible: "[]"},
		{name: "a new limit", after: single, oldHost: "a", newHost: "a", wantsPredecessor: true,
			wantIncompatible: "[{shop:old true false}]"},
		{name: "one replica with data", after: options{Count: 1}, oldHost: "a", newHost: "b", hasData: true,
			wantIncompatible: "[{shop:old true false}]"},
		{name: "two replicas with data", after: options{Count: 2}, oldHost: "a", newHost: "b", hasData: true,
			wantIncompatible: "[]"},
		{name: "a new domain", before: single, after: single, oldHost: "a", newHost: "b",
			wantIncompatible: "[{shop:old true false}]"},
	}
	webOf := func(host string) process.Web {
		if host == "" {
			return process.Web{}
		}
		return process.Web{Domains: []domain.Entry{{Name: host}}}
	}
	for _, test := range tests {
		test.before.HasDomain, test.after.HasDomain = test.oldHost != "", test.newHost != ""
		removed := &changeDraft{ReplicaChange: ReplicaChange{Program: process.ParseNamespec("shop:old"), Before: &test.before}}
		removed.current.Definition.ReplicatedProgram = &process.ReplicatedProgram{Web: webOf(test.oldHost)}
		newName := process.ParseNamespec(cmp.Or(test.newName, "shop:new"))
		added := &changeDraft{ReplicaChange: ReplicaChange{Program: newName, After: &test.after}}
		added.web = webOf(test.newHost)
		removed.Holders = map[int]string{0: "n1"}
		program := process.ReplicatedProgram{Group: "shop", Program: "new", NeedsSoleAccess: test.hasData}
		node := NodeProposal{Nick: "n1", Programs: []process.ReplicatedProgram{program}}
		planner := changePlanner{proposal: ReplicaProposal{Nodes: []NodeProposal{node}}}
		planner.relatePrograms([]*changeDraft{added, removed})
		if added.HasPredecessor() != test.wantsPredecessor || fmt.Sprint(added.Incompatible) != test.wantIncompatible {
			t.Errorf("%s: got the predecessor %q and the incompatible programs %v",
				test.name, added.Predecessor, added.Incompatible)
		}
	}
}
