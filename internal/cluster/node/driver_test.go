package node

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
)

// TestOldNamesAreForgotten checks that a discovered node stays listed for one day after it goes down.
func TestOldNamesAreForgotten(t *testing.T) {
	m := newClusterOf(t, 1, sameSecret, func(_ int, cfg *Config) {
		cfg.Core.Discovery, cfg.Core.Strict, cfg.Withdrawn = true, false, true
	})[0]
	synctest.Test(t, func(t *testing.T) {
		// Only the driver runs inside the synctest bubble.
		n, err := New(m.cfg)
		if err != nil {
			t.Fatal(err)
		}
		ctx, stop := context.WithCancel(t.Context())
		go n.Run(ctx)
		if err := n.runOnDriver(ctx, func(driverCtx context.Context) {
			n.step(driverCtx, cluster.PeerJoined{Identity: cluster.Identity{Identifier: "c1", Nick: "c1"}})
			n.step(driverCtx, cluster.PeerReport{Report: cluster.Report{
				Identity: cluster.Identity{Identifier: "c1", Nick: "c1"},
				Epoch:    "1",
			}})
			n.step(driverCtx, cluster.PeerLeft{Identifier: "c1"})
		}); err != nil {
			t.Fatal(err)
		}
		time.Sleep(forgetAfter - time.Hour)
		if n.View().Instance("c1") == nil {
			t.Error("it is forgotten too early")
		}
		time.Sleep(2 * time.Hour)
		if n.View().Instance("c1") != nil {
			t.Error("it is not forgotten")
		}
		stop()
		<-n.done
	})
}
