package join

import (
	"testing"

	"github.com/supvisors/supvisors/rpc"
)

func TestNewcomerIsReachedOnlyIfAMemberHearsIt(t *testing.T) {
	view := func(self, other, state string) nodeView {
		return nodeView{Identifier: self, States: rpc.Map{{Name: self, Value: "RUNNING"}, {Name: other, Value: state}}}
	}
	for name, tt := range map[string]struct {
		member, newcomer string
		want             bool
	}{
		"both directions":  {member: "RUNNING", newcomer: "RUNNING", want: true},
		"inbound firewall": {member: "RUNNING", newcomer: "STOPPED"},
		"outdated report":  {member: "STOPPED", newcomer: "RUNNING"},
	} {
		own := view("new", "old", tt.member)
		if got := isReached(own, []nodeView{own, view("old", "new", tt.newcomer)}); got != tt.want {
			t.Errorf("%s: got %v, want %v", name, got, tt.want)
		}
	}
}
