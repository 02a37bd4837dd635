package deploy

import (
	"testing"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/process"
)

func TestPlanCarriedStops(t *testing.T) {
	name := process.Namespec{Group: "mailer", Process: "mailer"}
	report := func(from, to rollout.ProgramKind, isStopped, isActive bool) preflightResult {
		return preflightResult{
			Steps: []ops.PlanStep{{Name: name.String(), StaysStopped: true}},
			KindChanges: []localKindChange{{
				KindChange: rollout.KindChange{Program: name, From: from, To: to},
				IsStopped:  isStopped,
				IsActive:   isActive,
				Former:     []process.Namespec{name},
			}},
		}
	}
	const plain, replicas = rollout.PlainProgram, rollout.ReplicaOnEachNode
	stopped, idle := report(plain, replicas, true, false), report(plain, replicas, false, false)
	for title, tt := range map[string]struct {
		first, second          preflightResult
		has07                  bool
		isCarried, saysStopped bool
	}{
		"stopped everywhere":      {first: stopped, second: stopped, isCarried: true, saysStopped: true},
		"never started elsewhere": {first: stopped, second: idle, isCarried: true, saysStopped: true},
		"running elsewhere":       {first: stopped, second: report(plain, replicas, false, true)},
		"never started":           {first: idle, second: idle},
		"beside release 0.7":      {first: stopped, second: stopped, has07: true},
		"moved and converted": {
			first: report(plain, "", true, false), second: report("", replicas, false, false),
			isCarried: true, saysStopped: true,
		},
		"only moved": {first: report(plain, "", true, false), second: report("", plain, false, false), saysStopped: true},
	} {
		t.Run(title, func(t *testing.T) {
			tt.first.Steps = []ops.PlanStep{tt.first.Steps[0]} // The cases share their reports.
			tt.second.Steps = nil
			order := draftOrder{preflights: map[string]preflightResult{"n1": tt.first, "n2": tt.second}}
			order.planCarriedStops(!tt.has07)
			if got := order.carriesStop(name); got != tt.isCarried {
				t.Errorf("the stop is carried: %t, want %t", got, tt.isCarried)
			}
			if got := tt.first.Steps[0].StaysStopped; got != tt.saysStopped {
				t.Errorf("the step says that it stays stopped: %t, want %t", got, tt.saysStopped)
			}
		})
	}
}
