package api

import (
	"errors"
	"testing"

	"github.com/supvisors/supvisors/internal/api/topology"
	"github.com/supvisors/supvisors/internal/cluster"
)

func TestNodeThatShutsDownNeedNotAnswerDoctor(t *testing.T) {
	v := &cluster.View{Instances: []*cluster.InstanceView{
		{Identity: cluster.Identity{Identifier: "n1"}, Shutdown: &cluster.NodeShutdown{}},
		{Identity: cluster.Identity{Identifier: "n2"}},
	}}
	targets := []topology.Target{{Identifier: "n1", Name: "n1"}, {Identifier: "n2", Name: "n2"}}
	silence := errors.New("it does not respond")
	if found := describeUnanswered(v, targets, []error{silence, silence}, nil); len(found) != 1 || found[0].Name != "n2" {
		t.Errorf("got %v, want one problem about n2", found)
	}
}
