package clustertest

import (
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

var shopStep = process.Namespec{Group: "shop", Process: "step"}

// newDependentStory returns a story with the step shop:step, and with the program plain:worker, which has no rules and
// has depends_on=shop:step(exited). The start_sequence of shop is sequence.
func newDependentStory(t *testing.T, sequence int, scope rules.StepScope, nodes string) *scopeStory {
	s := newScopeStory(t, scopeApplication("shop", sequence, scopeStep(scope, nodes)), "shop:step", "plain:worker")
	s.repair()
	return s
}

// startWorker starts the worker past the cluster, as Supervisor's method does.
func (s *scopeStory) startWorker(nick string) { s.Node(nick).StartLocal("plain:worker") }

func (s *scopeStory) restartAllNodes() {
	for _, n := range s.nodes {
		n.Kill()
	}
	s.repair()
}

func TestSucceededStepSatisfiesDependentAfterReboots(t *testing.T) {
	t.Parallel()
	s := newDependentStory(t, 1, rules.ClusterScope, "n2")
	s.want("step n2")
	s.reboot(s.Node("n2"), true)
	s.want("")
	s.startWorker("n2")
	s.want("worker n2")
	s.startWorker("n3")
	s.want("worker n3")
	// A cold start repeats the step, and the dependent waits for that run.
	s.restartAllNodes()
	s.startWorker("n3")
	s.want("step n2, worker n3")
}

func TestStepThatUserHasStartedCountsAfterColdStart(t *testing.T) {
	t.Parallel()
	s := newDependentStory(t, 0, rules.ClusterScope, "n2")
	s.want("")
	s.startWorker("n3")
	s.want("")
	s.Node("n1").SendRequest(cluster.StartApplication{Name: "shop"})
	s.want("step n2, worker n3")
	for range 2 {
		s.restartAllNodes()
		s.startWorker("n4")
		s.want("worker n4")
	}
	// A later failure ends the success for good.
	s.brokenOn = []string{"n2"}
	s.Node("n1").SendRequest(cluster.StartProcesses{Namespec: "shop:step"})
	s.want("step n2")
	s.restartAllNodes()
	s.startWorker("n4")
	s.want("")
}

func TestHostStepCountsOnItsHostUntilReboot(t *testing.T) {
	t.Parallel()
	s := newDependentStory(t, 1, rules.HostScope, scopeNodes)
	s.want("step n2")
	s.startWorker("n2")
	s.want("worker n2")
	s.startWorker("n3")
	s.want("step n3, worker n3")
	s.startWorker("n1") // The step may not run there.
	s.want("worker n1")
	s.reboot(s.Node("n3"), true)
	s.startWorker("n3")
	s.want("step n3, worker n3")
	// A failure keeps the dependent waiting, and is not repeated in a loop.
	s.brokenOn = []string{"n4"}
	s.startWorker("n4")
	s.want("step n4")
}

// changeStep replaces the step on all nodes, as a set with a new command does, and returns the request that runs it.
func (s *scopeStory) changeStep() cluster.StartMissing {
	request := cluster.StartMissing{Scope: []string{"shop:step"}}
	request.Changed.Names = []process.Namespec{shopStep}
	for _, n := range s.nodes {
		n.Update("shop", 0)
		request.Changed.Nodes = append(request.Changed.Nodes, n.id.Nick)
	}
	s.want("")
	return request
}

func TestChangedStepRunsOnce(t *testing.T) {
	t.Parallel()
	s := newDependentStory(t, 1, rules.ClusterScope, scopeNodes)
	s.want("step n2")
	request := s.changeStep()
	s.Node("n1").SendRequest(request)
	s.want("step n2")
	s.Node("n1").SendRequest(request)
	s.want("")
}

func TestRollbackRestoresSuccessOfChangedStep(t *testing.T) {
	t.Parallel()
	for name, delay := range map[string]time.Duration{"running": 500 * time.Millisecond, "failed": time.Minute} {
		t.Run(name, func(t *testing.T) {
			s := newDependentStory(t, 1, rules.ClusterScope, "n2")
			s.want("step n2")
			s.brokenOn = []string{"n2"}
			s.Node("n1").SendRequest(s.changeStep())
			s.Run(delay)
			steps := []process.Namespec{shopStep}
			s.Node("n1").SendRequest(cluster.SkipSteps{Names: steps, Succeeded: steps})
			s.want("step n2")
			s.startWorker("n3")
			s.want("worker n3")
			s.changeStep()
			s.Node("n1").SendRequest(cluster.StartMissing{Scope: []string{"shop:*"}})
			s.reboot(s.Node("n1"), true)
			s.want("")
		})
	}
}
