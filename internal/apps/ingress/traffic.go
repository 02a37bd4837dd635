package ingress

import (
	"context"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/apps/ingress/route"
	"github.com/supvisors/supvisors/internal/apps/ingress/traffic"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/process"
)

// refreshTimeout limits how long an ingress that hangs delays a reader of its counts.
const refreshTimeout = time.Second

// Traffic provides the counts of requests to roll-outs, metrics and the views of apps.
type Traffic struct {
	deps     *Deps
	recorder *traffic.Recorder
	// refreshCounts returns when the recorder has all that the local ingress has counted.
	refreshCounts func(context.Context) error
}

// Traffic returns the counts of requests. The part must be open.
func (p *Part) Traffic() Traffic {
	return Traffic{deps: p.deps, recorder: &p.recorder, refreshCounts: p.process.RefreshCounts}
}

// openTraffic offers the counts to the other nodes.
func (p *Part) openTraffic() {
	if p.deps.Cluster != nil {
		p.deps.Handle(trafficPath, base.Peer, p.Traffic())
	}
}

func (p *Part) recordCounts(report route.Counts) {
	p.recorder.Add(report)
	p.alarm.noteCounts()
}

// recordedIngress shows each table to the recorder before the ingress gets it.
type recordedIngress struct {
	tableReceiver
	recorder *traffic.Recorder
}

func (r recordedIngress) SetTable(table *route.Table) {
	r.recorder.SetTable(table)
	r.tableReceiver.SetTable(table)
}

func (t Traffic) refresh(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, refreshTimeout)
	defer cancel()
	return t.refreshCounts(ctx)
}

// Totals returns, for each program, the counts of all requests that have entered at this node.
func (t Traffic) Totals() []route.ProgramCounts {
	_ = t.refresh(context.Background()) // A later call gets the rest.
	return t.recorder.Totals()
}

// LocalReplicas implements deploy.Traffic.
func (t Traffic) LocalReplicas(
	ctx context.Context, program process.Namespec, version int,
) (sums []route.ReplicaCounts, isStale bool) {
	err := t.refresh(ctx)
	return t.recorder.Replicas(program, version), err != nil
}

// LocalPaths implements deploy.Traffic.
func (t Traffic) LocalPaths(program process.Namespec, version int) []string {
	secrets := t.deps.Scheduler.View().Settings.SecretValues(program.Group)
	return describePaths(t.recorder.ReplicaPaths(program, version), secrets)
}

// Baseline implements deploy.Traffic. It leaves out the nodes that do not respond.
func (t Traffic) Baseline(
	ctx context.Context, program process.Namespec, version int, since time.Time,
) (traffic.Baseline, traffic.Outcomes) {
	q := trafficQuery{Baseline: &baselineQuery{Program: program, Version: version, Age: time.Since(since)}}
	return sumBaselines(t.askNodes(ctx, q))
}

// Recent implements api.Traffic.
func (t Traffic) Recent(ctx context.Context, charted []process.Namespec) func(program process.Namespec) ops.Traffic {
	nodes := t.askNodes(ctx, trafficQuery{Charted: charted})
	return func(program process.Namespec) ops.Traffic {
		sum := sumTraffic(nodes, program)
		sum.FailingPaths = sumFailingPaths(nodes, program, caller.From(ctx))
		if i := slices.Index(charted, program); i >= 0 {
			sum.History = sumHistory(nodes, i)
		}
		return sum
	}
}
