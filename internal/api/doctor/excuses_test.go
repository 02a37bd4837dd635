package doctor

import (
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

func TestEachExcuseEnds(t *testing.T) {
	s := newStage(t)
	s.enter(0, "n1", process.Starting)
	s.program.IsRollingOut = true
	for name, pending := range map[string][]Problem{
		"roll-out":   PendingReplicas(s.View),
		"election":   PendingRepairs(&cluster.View{Self: &cluster.InstanceView{}}, s.Now),
		"SIGKILL":    PendingProcess("n1", &process.Info{PID: 12, Killing: true}, &process.Spec{}),
		"dependency": PendingProcess("n1", &process.Info{Awaited: "db"}, &process.Spec{}),
	} {
		if len(pending) != 1 {
			t.Fatalf("%s: got %+v, want one excuse", name, pending)
		}
		pending[0].Since = s.Now
		early, _ := EndExcuses(pending, s.Now.Add(DefaultGrace-time.Second))
		late, _ := EndExcuses(pending, s.Now.Add(DefaultGrace))
		if len(early) != 0 || len(late) != 1 || late[0].Severity != Error {
			t.Errorf("%s: got %+v and later %+v, want nothing and later an error", name, early, late)
		}
	}
}
