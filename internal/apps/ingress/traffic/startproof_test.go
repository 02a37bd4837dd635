package traffic

import (
	"testing"
	"time"
)

func TestGoodStartOutlastsDeploys(t *testing.T) {
	for name, tt := range map[string]struct {
		// After the restart of one of two replicas, there are so many reports, each after a pause and with one success.
		reports               int
		pause                 time.Duration
		failures              uint64
		isUnhealthy, isProven bool
	}{
		"has worked":       {reports: 90, pause: time.Second, isProven: true},
		"fails soon":       {reports: 30, pause: time.Second},
		"lucky requests":   {reports: 2, pause: time.Minute},
		"only one serves":  {reports: 90, pause: time.Second, failures: 1},
		"gets no visitors": {reports: 90, pause: time.Second, isUnhealthy: true},
	} {
		withRecorder(t, func(t *testing.T, r *Recorder) {
			startReplica := func(version int, siblingStart time.Time, isHealthy bool) {
				table := newTable(version, version)
				replicas := table.Programs[0].Replicas
				replicas[0].Start, replicas[0].IsHealthy = float64(time.Now().Unix()), isHealthy
				replicas[1].Start, replicas[1].IsHealthy = float64(siblingStart.Unix()), true
				r.SetTable(table)
			}
			want := time.Now()
			startReplica(1, want, true)
			repeat(r, 90, time.Second, newReport(1, 1, 0))
			startReplica(1, want, !tt.isUnhealthy)
			if tt.isProven {
				want = time.Now()
			}
			repeat(r, tt.reports, tt.pause, newReport(1, 1, tt.failures))
			for version := 2; version < 6; version++ {
				startReplica(version, time.Now(), true)
				repeat(r, 90, time.Second, newReport(version, 0, 10))
				check(t, name, r.LastingFailures()[web].GoodStart.Unix(), want.Unix())
			}
		})
	}
}
