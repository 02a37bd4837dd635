package control

import (
	"testing"
)

func TestAllRepeatsOnlyNeededSteps(t *testing.T) {
	for _, test := range []struct {
		name, scope, webNode string
		startsDB             bool
		wantRun              bool
	}{
		{name: "nothing else starts", scope: "HOST", webNode: "n2"},
		{name: "mount", scope: "HOST", webNode: "n2", startsDB: true, wantRun: true},
		{name: "no scope", webNode: "n2", startsDB: true, wantRun: true},
		{name: "migration", scope: "CLUSTER", webNode: "n2", startsDB: true},
		{name: "local application", scope: "CLUSTER", webNode: "n1", wantRun: true},
	} {
		o := &operation{locations: NewLocations([]Location{
			{Group: "shop", Name: "step", Node: "n1", StartSequence: 1, IsAtRest: true, StepScope: test.scope},
			{Group: "shop", Name: "db", Node: "n1", StartSequence: 2},
			{Group: "shop", Name: "web", Node: "n1", StartSequence: 3, Running: []string{test.webNode}},
		})}
		local := []string{"shop:step"}
		if test.startsDB {
			local = append(local, "shop:db")
		}
		managed := map[string]route{}
		o.skipNeedlessSteps(startAction, o.locations.Names(o.isStepOfRemoteApplication), local, managed)
		if runs := managed["shop:step"].rejection == ""; runs != test.wantRun {
			t.Errorf("%s: the step runs: %t, want %t", test.name, runs, test.wantRun)
		}
	}
}
