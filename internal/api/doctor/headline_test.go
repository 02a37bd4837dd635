package doctor

import (
	"testing"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

func TestHeadlinesOfReplicas(t *testing.T) {
	s := newStage(t)
	s.program.Options.Port = 8000
	expect := func(want string) {
		t.Helper()
		warnings := len(s.program.Surplus)
		if got := s.list(warnings + 1)[warnings].Headline(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
	s.program.Replicas[0].Info.Unhealthy, s.program.Replicas[1].Info.Unhealthy = "timeout", "timeout"
	s.program.Unhealthy = 2
	expect("shop:api is down: 0 of 2 replicas respond; api_0 on n1 is unhealthy: timeout")
	s.program.Surplus = []cluster.ReplicaView{{IsStandIn: true}, {IsStandIn: true}, {IsStandIn: true}}
	expect("shop:api is degraded: 2 of 2 replicas respond; api_0 on n1 is unhealthy: timeout")
	s.program.Surplus = nil
	s.program.Unhealthy = 0
	s.enter(0, "n1", process.Running)
	s.enter(1, "n2", process.Backoff)
	expect("shop:api is degraded: 1 of 2 replicas respond; exit status 3")
	s.enter(1, "n2", process.Backoff)
	const cause = "psycopg2.errors.UndefinedTable: no orders"
	s.logs["n2"][s.program.Replicas[1].Name][SymptomCrash].Output = Excerpt([]string{cause, "LINE 1: SELECT", "  ^"})
	expect("shop:api keeps crashing: 1 of 2 replicas respond; " + cause)
}
