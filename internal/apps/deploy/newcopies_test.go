package deploy

import (
	"slices"
	"testing"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

func TestListNewCopies(t *testing.T) {
	steps := []ops.PlanStep{{Name: "changed", Action: "change"}}
	for _, name := range []string{"[notify:ops]", "plain", "ruled:db", "replicated", "on_one_node"} {
		steps = append(steps, ops.PlanStep{Name: name, Action: "add"})
	}
	nodes := []ops.NodePlan{{Node: "n1", Steps: steps}, {Node: "n2", Steps: steps[:len(steps)-1]}}
	replicas := []cluster.ReplicaChange{
		{Program: process.ParseNamespec("replicated"), After: &process.ReplicaOptions{Count: 1}},
	}
	rules := []ruleChange{{Application: "ruled"}}
	if got, want := listNewCopies(nodes, replicas, rules), []string{"plain"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	if got := listNewCopies(nodes[:1], replicas, rules); got != nil {
		t.Errorf("got %q on a single node, want none", got)
	}
}
