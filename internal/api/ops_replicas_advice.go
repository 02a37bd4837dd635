package api

import (
	"context"
	"time"

	"github.com/supvisors/supvisors/internal/api/topology"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/lib/transit"
	"github.com/supvisors/supvisors/internal/state/history/crash"
	"github.com/supvisors/supvisors/rpc"
)

// crashReportTimeout limits how long a failed command waits for the crash report on which its advice depends.
const crashReportTimeout = 5 * time.Second

// adviseOnConflict returns a sentence to append to the failure of a spare, or of a replica beside its spare. failed is
// that process, and r is a replica on the same node. The result is "" unless the crash report shows a conflict.
func (o *operations) adviseOnConflict(ctx context.Context, r cluster.ReplicaView, failed *cluster.ProcessInfo) string {
	ctx, cancel := transit.WithTimeout(ctx, crashReportTimeout)
	defer cancel()
	t := topology.Target{Name: r.Nick}
	if r.Identifier != o.scheduler.View().Self.Identifier {
		t.Identifier = r.Identifier
	}
	var report crash.Report
	value, err := o.nodes.CallOn(ctx, t, "ops.crash", []any{failed.Namespec().String()})
	if err == nil {
		err = rpc.Assign(&report, value)
	}
	if err != nil || report.When().Unix() < int64(failed.Start) || !crash.ShowsConflict(report.Output) {
		return ""
	}
	return ". " + crash.ConflictAdvice
}
