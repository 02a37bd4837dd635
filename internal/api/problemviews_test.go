package api

import (
	"testing"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/process"
)

func TestStateOfAppFollowsItsProblems(t *testing.T) {
	web := &cluster.ProgramView{Name: process.ParseNamespec("shop:web"), Replicas: []cluster.ReplicaView{{}}}
	web.Definition.ReplicatedProgram = &process.ReplicatedProgram{}
	for _, tt := range []struct {
		problem doctor.Problem
		state   string
		listed  int
	}{
		{doctor.Problem{App: "shop", Severity: doctor.Error, Check: doctor.Flapping}, "degraded", 1},
		{doctor.Problem{App: "shop", Severity: doctor.Warning, Check: doctor.Limits}, "ok", 1},
		{doctor.Problem{App: "blog", Severity: doctor.Error, Check: doctor.Fatal}, "ok", 0},
	} {
		list := doctor.List{Problems: []doctor.Problem{tt.problem}, Unknown: []string{"n3"}}
		app := newApp("shop", doctor.Members{Programs: []*cluster.ProgramView{web}}, list, caller.Caller{})
		if app.State != tt.state || len(app.Problems) != tt.listed || len(app.Unknown) != 1 {
			t.Errorf("%s: got %+v, want %s with %d problems", tt.problem.Check, app, tt.state, tt.listed)
		}
	}
}
