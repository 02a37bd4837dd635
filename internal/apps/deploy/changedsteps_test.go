package deploy

import (
	"testing"

	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

func TestStepRunsBeforeItsFollowers(t *testing.T) {
	dependsOnStep := []process.Dependency{{Name: "shop:migrate", Exited: true}}
	worker := plannedProcess{Process: process.ParseNamespec("shop:worker"), Kind: replicatedProgram, Starts: true}
	newWorker, idleWorker := worker, worker
	newWorker.IsNew = true
	idleWorker.Starts = false
	stranger := plannedProcess{Process: process.ParseNamespec("mail:send"), Kind: replicatedProgram, Starts: true}
	dependent := stranger
	dependent.Needs = dependsOnStep
	for name, tt := range map[string]struct {
		kind     sequenceChangeKind
		other    plannedProcess
		restores int
		isEarly  bool
	}{
		"changed step, changed replicas":   {changesStep, worker, 0, true},
		"changed step, new replicas":       {changesStep, newWorker, 0, true},
		"changed step, unchanged replicas": {changesStep, idleWorker, 0, false},
		"changed step, other group":        {changesStep, stranger, 0, false},
		"changed step, dependent":          {changesStep, dependent, 0, true},
		"changed step, apply --back":       {changesStep, worker, 1, false},
		"new step, changed replicas":       {addsStep, worker, 0, true},
		"new step, new replicas":           {addsStep, newWorker, 0, false},
	} {
		step := sequenceChange{Process: process.ParseNamespec("shop:migrate"), Kind: tt.kind, Application: 1, Program: 1}
		order := &draftOrder{preflights: map[string]preflightResult{
			"n1": {Sequence: []sequenceChange{step}, Processes: []plannedProcess{tt.other}},
		}}
		order.Nodes = []string{"n1"}
		order.To.Restores = tt.restores
		order.planPrelude(&cluster.View{})
		if isEarly := !order.Prelude.IsZero(); isEarly != tt.isEarly {
			t.Errorf("%s: the step runs early: %t, want %t", name, isEarly, tt.isEarly)
		}
		r := rollout.Rollout{Request: order.Request}
		if repeats, want := len(r.StepsToRepeat()) > 0, tt.kind == changesStep && tt.restores == 0; repeats != want {
			t.Errorf("%s: the step is repeated: %t, want %t", name, repeats, want)
		}
	}
}
