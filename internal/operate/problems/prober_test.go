package problems

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
)

func TestProbeOfEarlierAbsenceIsForgotten(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		peer := &cluster.InstanceView{Identity: cluster.Identity{Identifier: "n2"}, State: cluster.InstanceChecking}
		view := &cluster.View{Instances: []*cluster.InstanceView{peer}}
		p := prober{ctx: t.Context(), check: func(context.Context, string) error { return nil }}
		if err := p.probeAbsent(t.Context(), view, current)["n2"]; err != nil {
			t.Fatalf("the node that joins: %v", err)
		}

		time.Sleep(time.Hour)
		peer.State, peer.TickAt = cluster.InstanceStopped, time.Now()
		p.check = func(ctx context.Context, _ string) error {
			<-ctx.Done()
			return ctx.Err()
		}
		if err := p.probeAbsent(t.Context(), view, current)["n2"]; err == nil {
			t.Error("the node that is switched off responds")
		}
	})
}
