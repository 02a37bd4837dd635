package control

import (
	"slices"
	"testing"
)

func TestSelectWithdrawals(t *testing.T) {
	n2 := []string{"n2"}
	failed := Location{IsDesired: true}
	lost := Location{IsDesired: true, IsInterrupted: true}
	restarting := Location{IsDesired: true, IsInterrupted: true, Running: n2}
	for _, tt := range []struct {
		name   string
		word   string
		where  Location
		chosen string // chosen is the value of --nodes.
		// isRemote is true if the node of the operation does not have the process.
		isRemote bool
		want     bool
	}{
		{name: "a pending start", word: "shop:db", where: Location{IsPending: true}, want: true},
		{name: "a lost host", word: "shop:db", where: lost, want: true},
		{name: "a lost host, by group", word: "shop:*", where: lost, want: true},
		{name: "stop all", word: "all", where: lost},
		{name: "another name", word: "shop:web", where: lost},
		{name: "a failure", word: "shop:db", where: failed, want: true},
		{name: "a failure before an update of the group", word: "shop:*", where: failed},
		{name: "a failure in a group that the node lacks", word: "shop:*", where: failed, isRemote: true, want: true},
		{name: "a second stop", word: "shop:db", where: Location{IsStoppedByUser: true, IsRuled: true}, want: true},
		{name: "a silent node", word: "shop:db", where: Location{IsRuled: true, Running: []string{"n4"}}, want: true},
		{name: "a process that should not run", word: "shop:db"},
		{name: "a running process", word: "shop:db", where: Location{IsDesired: true, Running: n2}},
		{name: "a restart", word: "shop:db", where: restarting, want: true},
		{name: "a restart on the chosen node", word: "shop:db", where: restarting, chosen: "n2", want: true},
		{name: "a restart on another node", word: "shop:db", where: restarting, chosen: "n3"},
		{name: "a conflict", word: "shop:db", where: Location{IsInterrupted: true, Running: []string{"n1", "n2"}}},
		{name: "a stop that is rejected", word: "shop:db", where: Location{IsDesired: true, Doubt: "n2 is lost"}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			tt.where.Group, tt.where.Name, tt.where.Node = "shop", "db", "n1"
			o := &operation{node: tt.chosen, locations: Locations{"shop:db": tt.where}, silentNodes: []string{"n4"}}
			isLocal := func(string) bool { return !tt.isRemote }
			if got := o.selectWithdrawals(tt.word, isLocal); slices.Contains(got, "shop:db") != tt.want {
				t.Errorf("got %q, want a withdrawal: %v", got, tt.want)
			}
		})
	}
}
