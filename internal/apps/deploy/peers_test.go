package deploy

import (
	"context"
	"net/url"
	"syscall"
	"testing"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/node/peerconn"
)

func TestOnlyChangesOfMembersAreFollowed(t *testing.T) {
	newView := func() *cluster.View {
		self, peer := &cluster.InstanceView{}, &cluster.InstanceView{State: cluster.InstanceRunning}
		return &cluster.View{Self: self, Instances: []*cluster.InstanceView{self, peer}}
	}
	for name, change := range map[string]func(v *cluster.View){
		"tick":         func(v *cluster.View) { v.Instances[1].Tick.Counter++ },
		"loss":         func(v *cluster.View) { v.Instances[1].State = cluster.InstanceStopped },
		"departure":    func(v *cluster.View) { v.Instances[1].Availability = cluster.Gone },
		"new nick":     func(v *cluster.View) { v.Instances[1].Nick = "new" },
		"removal":      func(v *cluster.View) { v.Instances = v.Instances[:1] },
		"new Master":   func(v *cluster.View) { v.Self.Modes.Master = "new" },
		"withdrawal":   func(v *cluster.View) { v.Self.Availability = cluster.Withdrawn },
		"one-way link": func(v *cluster.View) { v.Self.Problem = "it has no vote" },
	} {
		after := newView()
		change(after)
		if got, want := haveSameMembers(newView(), after), name == "tick"; got != want {
			t.Errorf("after a %s, the members are the same: %v, want %v", name, got, want)
		}
	}
}

func TestAbsenceIsDescribedWithoutURL(t *testing.T) {
	post := func(err error) error { return &url.Error{Op: "Post", URL: "https://n3" + statusPath, Err: err} }
	for want, err := range map[string]error{
		"it does not respond: the request has timed out": post(context.DeadlineExceeded),
		"it does not respond: connection refused":        post(syscall.ECONNREFUSED),
		errForeignCluster.Error():                        errForeignCluster,
	} {
		if got := describeAbsence(err); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
		if got := describeAbsence(&peerconn.RequestError{Node: "n3", Path: statusPath, Err: err}); got != want {
			t.Errorf("for the error of a call, got %q, want %q", got, want)
		}
	}
}
