package cluster

import (
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/process"
)

// TestFailoverCopyStopsBesideUsersCopy checks that the Master stops the copy that it started for a node that was
// lost right after a user's start, whichever node has the smaller identifier.
func TestFailoverCopyStopsBesideUsersCopy(t *testing.T) {
	for _, tt := range []struct{ user, failover string }{{user: "n2", failover: "n3"}, {user: "n3", failover: "n2"}} {
		l := operation(t, shopRules, nil, "shop:db")
		// The Master learns of both copies when the user's is 8 seconds old, and its own 7 seconds.
		report := func(nick string, age time.Duration, byCluster bool) {
			info := stopped("shop:db")
			info.State = process.Running
			info.ByCluster = byCluster
			info.NowMono = l.now.Sub(labStart).Seconds()
			info.StartMono = info.NowMono - age.Seconds()
			l.info(nick, info)
		}
		report(tt.failover, 7*time.Second, true)
		report(tt.user, 8*time.Second, false)
		l.wantOrders("stop_process shop:db on " + tt.failover)
	}
}

// TestFailoverAfterUsersRun checks that a failover counts as the cluster's copy on a node on which a user started the
// previous run, and that the node's automatic restart of a user's copy does not.
func TestFailoverAfterUsersRun(t *testing.T) {
	for _, byCluster := range []bool{true, false} {
		l := operation(t, shopRules, nil, "shop:db")
		l.process("n1", "shop:db", process.Starting, process.Running, process.Stopping, process.Stopped)
		info := stopped("shop:db")
		info.State = process.Starting
		info.Restarts = 1
		info.ByCluster = byCluster
		l.info("n1", info)
		if got := l.proc("shop:db").infos[l.c.self].ByCluster; got != byCluster {
			t.Errorf("ByCluster is %t, want %t", got, byCluster)
		}
	}
}
