package metrics

import (
	"slices"
	"testing"

	dto "github.com/prometheus/client_model/go"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/process"
)

func TestReplicas(t *testing.T) {
	expect(t, "supvisors_replicas_", own(t, scrape(t, newMetrics(everything, silent()))), map[string]float64{
		`supvisors_replicas_desired{application="shop",program="web"}`:   3,
		`supvisors_replicas_running{application="shop",program="web"}`:   2,
		`supvisors_replicas_unhealthy{application="shop",program="web"}`: 1,
		`supvisors_replicas_desired{application="shop",program="job"}`:   1,
		`supvisors_replicas_running{application="shop",program="job"}`:   0,
		`supvisors_replicas_unhealthy{application="shop",program="job"}`: 0,
	})
	isOfReplicas := func(f *dto.MetricFamily) bool { return f.GetName() == table[replicasDesired].name }
	for programs, want := range map[string]bool{"shop:*": true, "shop:web*": true, "shop:web_0": false, "db:*": false} {
		families, err := filteredGatherer(newMetrics(everything, silent()), caller.Caller{Programs: programs}).Gather()
		if got := slices.ContainsFunc(families, isOfReplicas); got != want || err != nil {
			t.Errorf("a user with the programs %s sees the series: got %v (%v), want %v", programs, got, err, want)
		}
	}
}

func TestJobFailed(t *testing.T) {
	run := func(start float64, hasSucceeded bool) cluster.ReplicaView {
		return cluster.ReplicaView{Info: &cluster.ProcessInfo{State: process.Exited, Start: start, Expected: hasSucceeded}}
	}
	stopped := run(1, false)
	stopped.IsStopped = true
	for name, test := range map[string]struct {
		runs         []cluster.ReplicaView
		isOnAllNodes bool
		want         float64
	}{
		"no node":        {runs: []cluster.ReplicaView{{}}},
		"failed last":    {runs: []cluster.ReplicaView{run(1, true), run(2, false)}, want: 1},
		"succeeded last": {runs: []cluster.ReplicaView{run(1, false), run(2, true)}},
		"on all nodes":   {runs: []cluster.ReplicaView{run(1, false), run(2, true)}, isOnAllNodes: true, want: 1},
		"stopped":        {runs: []cluster.ReplicaView{stopped}},
	} {
		t.Run(name, func(t *testing.T) {
			s := everything()
			s.programs = []*cluster.ProgramView{{
				Name:     process.Namespec{Group: "shop", Process: "job"},
				Options:  process.ReplicaOptions{IsJob: true, IsOnAllNodes: test.isOnAllNodes},
				Replicas: test.runs,
			}}
			got := own(t, scrape(t, newMetrics(func() snapshot { return s }, silent())))
			expect(t, "supvisors_job_failed", got, map[string]float64{
				`supvisors_job_failed{application="shop",program="job"}`: test.want,
			})
		})
	}
}

func TestJobLastSuccess(t *testing.T) {
	got := own(t, scrape(t, newMetrics(everything, silent())))
	expect(t, "supvisors_job_last_success", got, map[string]float64{
		`supvisors_job_last_success_timestamp_seconds{application="shop",program="job"}`: seconds(epoch),
	})
}
