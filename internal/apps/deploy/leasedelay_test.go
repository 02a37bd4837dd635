package deploy

import (
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process"
)

// n3 asks for the lease of ledger_0. It has set 1, and the latest roll-out brings set 2. n2 is lost.
func TestLeaseWaitsForSet(t *testing.T) {
	ledger, books := process.ParseNamespec("ledger"), process.ParseNamespec("books")
	exclusive := &process.ReplicaOptions{Count: 1, IsExclusive: true}
	spec := &process.Spec{Group: "ledger", Program: "ledger", Name: "ledger_0", Replica: &process.Replica{}}
	rename := []cluster.ReplicaChange{
		{Program: ledger, Before: exclusive, Incompatible: []cluster.IncompatibleProgram{{Program: books}}},
		{Program: books, After: exclusive},
	}
	one, two := rollout.Version{Number: 1, Sum: "a"}, rollout.Version{Number: 2, Sum: "b"}
	old, current := rollout.Inventory{Committed: one}, rollout.Inventory{Committed: two}
	adopting := rollout.Inventory{Committed: one, Unsure: true}
	failed := rollout.Inventory{Committed: one, Behind: "no space"}
	farBehind := rollout.Inventory{Committed: rollout.Version{Number: 1, Sum: "older"}, Behind: "no space"}
	restoring := rollout.Inventory{Committed: one, Unsure: true, Trial: &rollout.Trial{Version: two}}
	const catchUp, replaced, successor, refused = "catch up with set 2", "may have replaced", "its successor", "refused"
	for _, test := range []struct {
		name                           string
		phase                          rollout.Phase
		changes                        []cluster.ReplicaChange
		has                            rollout.Inventory
		loaded                         rollout.Version
		leased                         string
		isOnPeer, isOverdue, isLeftOut bool
		want                           string
	}{
		{name: "current", phase: rollout.Done, has: current, leased: "books:books_0"},
		{name: "catching up", phase: rollout.Done, has: adopting, loaded: one, isOnPeer: true, want: catchUp},
		{name: "the catch-up has read the set", phase: rollout.Done, has: adopting, loaded: two},
		{name: "the catch-up hangs", phase: rollout.Done, has: adopting, isOverdue: true},
		{name: "the catch-up of a rename hangs", phase: rollout.Done, changes: rename, has: adopting, isOverdue: true,
			want: replaced},
		{name: "behind an edit", phase: rollout.Done, has: failed, leased: "books:books_0"},
		{name: "behind a rename", phase: rollout.Done, changes: rename, has: failed, want: replaced},
		{name: "behind an earlier rename", phase: rollout.Done, has: farBehind, leased: "books:books_0", want: replaced},
		{name: "behind, but a peer has the program", phase: rollout.Done, has: farBehind, leased: "books:books_0",
			isOnPeer: true},
		{name: "left out of a running rename", phase: rollout.Changing, changes: rename, has: old, isLeftOut: true,
			isOnPeer: true, want: replaced},
		{name: "new beside the lease of a lost node", phase: rollout.Changing, has: old, leased: "books:books_0",
			changes: []cluster.ReplicaChange{{Program: ledger, After: exclusive}}, want: "books:books_0 on n2"},
		{name: "before its turn in a rename", phase: rollout.Changing, changes: rename, has: old},
		{name: "still rolling back alone", phase: rollout.Done, changes: rename, has: restoring, loaded: one, want: refused},
		{name: "still rolling back an edit alone", phase: rollout.Done, has: restoring, loaded: one, isOnPeer: true},
		{name: "rolled back before the others", phase: rollout.RolledBack, changes: rename, has: old,
			leased: "books:books_0", want: successor},
		{name: "another replica of the successor runs", phase: rollout.RolledBack, changes: rename, has: old,
			leased: "books:books_1"},
	} {
		r := &rollout.Rollout{Phase: test.phase, From: one}
		r.Subject, r.To, r.Replicas = rollout.NewSubject(rollout.Set, rollout.MainSet), two, test.changes
		r.Nodes = []string{"n1", "n3"}
		if test.isLeftOut {
			r.Nodes = r.Nodes[:1]
		}
		peer := &cluster.InstanceView{Identity: cluster.Identity{Identifier: "n1"}, State: cluster.InstanceChecked}
		view := &cluster.View{Instances: []*cluster.InstanceView{peer}}
		if test.isOnPeer {
			offer := cluster.Offer{Identifier: "n1", ReplicatedProgram: &process.ReplicatedProgram{}}
			view.Programs = []*cluster.ProgramView{{Name: ledger, Offers: []cluster.Offer{offer}}}
		}
		group := config.Group{Name: "ledger", Replicated: []*config.ReplicaTemplate{{Program: "ledger"}}}
		q := leaseRequest{spec: spec, node: "n3", view: view, hasNews: true, isOverdue: test.isOverdue}
		q.loaded = &config.Config{Groups: []config.Group{group}}
		if test.leased != "" {
			q.owners = map[process.Namespec]string{process.ParseNamespec(test.leased): "n2"}
		}
		result := q.check(r, test.has, func(_ string, v rollout.Version) bool { return v.Is(test.loaded) })
		got := result.Missing
		if result.Refusal != "" {
			got = refused
		}
		if (got == "") != (test.want == "") || !strings.Contains(got, test.want) {
			t.Errorf("%s: got %+v, want %q", test.name, result, test.want)
		}
	}
}
