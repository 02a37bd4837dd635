package rollout

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

// changeWithSpare returns the changes of a roll-out that has the spare shop:web_2 on a node.
func changeWithSpare(node string) []cluster.ReplicaChange {
	options := &process.ReplicaOptions{Count: 2, HasDomain: true}
	return []cluster.ReplicaChange{{
		Program: process.Namespec{Group: "shop", Process: "web"},
		Before:  options,
		After:   options,
		Spare:   &cluster.Spare{Index: 2, Node: node},
	}}
}

// checkSpares checks that no node after a spare's node has its turn before the spare has passed. A node soaks its
// spare before its own replicas become ready.
func (w *world) checkSpares(r *Rollout) {
	if r.Phase != Changing {
		return
	}
	passed := slices.Concat(w.ready[r.To.Sum], w.tried[r.To.Sum])
	for _, node := range r.Nodes[:max(r.countTurns()-1, 0)] {
		if len(r.SparesOn(node)) > 0 && !slices.Contains(passed, node) {
			w.violate("a node has its turn before the spare on %s has soaked", node)
		}
	}
}

func plansSpare(h *host) bool {
	r := h.core.rollouts[shopApp]
	return slices.ContainsFunc(r.ReplicaPlans(), func(plan cluster.ReplicaPlan) bool { return plan.Spare != nil })
}

func TestFailedSpareChangesNoLaterNode(t *testing.T) {
	runScenarios(t, 4, func(s *scenario) {
		s.replicas = changeWithSpare("n2")
		if _, err := s.order(s.host("n1"), shopApp, 3, "n2"); err != nil {
			t.Fatal(err)
		}
		s.want("n1", "back", "n1:1 n2:1 n2:0 n1:0")
	})
}

func TestNextMasterDropsSpare(t *testing.T) {
	runScenarios(t, 3, func(s *scenario) {
		s.replicas = changeWithSpare("n3")
		s.soak = time.Minute
		s.deployApp()
		s.until("n3:1")
		holder := s.host("n3")
		if !plansSpare(holder) {
			t.Fatal("no spare is planned")
		}
		s.kill(s.host("n1"))
		holder.core.DropSpare(shopApp, "shop:web_2")
		s.applyEffects(holder)
		s.runUntil(func() bool { return !plansSpare(holder) })
		if task := holder.tasks[shopApp]; task == nil || task.Action != Try {
			t.Error("the spare has stayed for the whole turn")
		}
		s.want("n2", "done", "n1:1 n2:1 n3:1")
	})
}

func TestRolloutContinuesWithoutLostSpare(t *testing.T) {
	runScenarios(t, 3, func(s *scenario) {
		s.replicas = changeWithSpare("n2")
		s.deployApp()
		s.until("n2:1")
		s.kill(s.host("n2"))
		s.until("n3:1")
		if plansSpare(s.host("n3")) {
			t.Error("the lost node would get a spare when it returns")
		}
		r := s.want("n1", "done", "n1:1 n2:1 n3:1")
		if lines := strings.Join(r.ProgressLines(), "\n"); !strings.Contains(lines, "no spare, because n2 is left out") {
			t.Errorf("the lost spare is not named:\n%s", lines)
		}
	})
}
