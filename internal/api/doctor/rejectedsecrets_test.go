package doctor

import (
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/settings"
	"github.com/supvisors/supvisors/internal/process"
)

func TestRejectedSecretsAreOneProblem(t *testing.T) {
	halt := settings.Halt{From: 10, To: 30}.Record("shop", "web")
	halt.Clock = 35
	records := []settings.Record{halt}
	for name, clock := range map[string]int64{"PROVEN": 10, "A": 20, "B": 30, "LATER": 40} {
		key := settings.Key{Application: "shop", Kind: settings.Secret, Name: name}
		records = append(records, settings.Record{Key: key, Clock: clock})
	}
	v := &cluster.View{
		Programs: []*cluster.ProgramView{{Name: process.ParseNamespec("shop:web")}},
		Settings: settings.NewSet(records),
	}
	for _, incidents := range [][]Problem{nil, {{Name: "shop:web", Check: Fatal, Instance: incidentPrefix}}} {
		got := foldRejectedSecrets(append(rejectedSecrets(v), incidents...))
		if len(got) != 1 || !strings.Contains(got[0].Problem, "secrets A, B, and the next start will use them") {
			t.Errorf("with %d incidents, the problems are %+v", len(incidents), got)
		}
	}
}

func TestProgressingRestartHasOnlyDeadline(t *testing.T) {
	now := time.Now()
	v := &cluster.View{Programs: []*cluster.ProgramView{{
		Replicas:      []cluster.ReplicaView{{Progress: cluster.ReplicaChanging}},
		DegradedSince: now.Add(-time.Minute),
		IsRestarting:  true,
	}}}
	if found, pending := DegradedPrograms(v, now), PendingReplicas(v); len(found) != 0 || len(pending) != 1 {
		t.Errorf("the errors are %+v, and the excuses are %+v", found, pending)
	}
}
