package traffic

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/supvisors/supvisors/internal/apps/ingress/route"
	"github.com/supvisors/supvisors/internal/process"
)

var web = process.Namespec{Group: "shop", Process: "web"}

// withRecorder runs a test in a synctest bubble, in which version 1 serves.
func withRecorder(t *testing.T, test func(*testing.T, *Recorder)) {
	synctest.Test(t, func(t *testing.T) {
		r := &Recorder{}
		r.SetTable(newTable(1))
		test(t, r)
	})
}

func newTable(versions ...int) *route.Table {
	p := route.Program{App: "shop", Name: "web"}
	for _, v := range versions {
		p.Replicas = append(p.Replicas, route.Replica{Version: v})
	}
	return &route.Table{Programs: []route.Program{p}, Peers: []route.Peer{{Node: "n2"}, {Node: "n3", IsLost: true}}}
}

func newReport(version int, good, failed uint64) route.Counts {
	return route.Counts{
		Programs: []route.ProgramCounts{{App: "shop", Program: "web", Classes: [5]uint64{1: good, 4: failed}}},
		Replicas: []route.ReplicaCounts{
			{App: "shop", Program: "web", Version: version, Requests: good + failed, Failed: failed, Served: good, Open: 1},
		},
	}
}

func repeat(r *Recorder, times int, pause time.Duration, report route.Counts) {
	for range times {
		time.Sleep(pause)
		r.Add(report)
	}
}

func check[T comparable](t *testing.T, what string, got, want T) {
	t.Helper()
	if got != want {
		t.Errorf("%s: got %+v, want %+v", what, got, want)
	}
}

func TestSummaryCoversFiveMinutes(t *testing.T) {
	withRecorder(t, func(t *testing.T, r *Recorder) {
		repeat(r, 60, time.Second, newReport(1, 1, 1))
		check(t, "first period", r.Summaries()[0].Period, time.Minute)
		repeat(r, 300, time.Second, newReport(1, 1, 0))
		check(t, "later period", r.Summaries()[0].Period, recentPeriod)
		check(t, "recent requests", r.Summaries()[0].Tally(), Tally{Requests: 300})
		time.Sleep(time.Hour)
		check(t, "requests after a pause", r.Summaries()[0].Tally(), Tally{})
		check(t, "total", r.Totals()[0].Classes, [5]uint64{1: 360, 4: 60})
	})
}

func TestReplicaSums(t *testing.T) {
	withRecorder(t, func(t *testing.T, r *Recorder) {
		r.SetTable(newTable(1, 2))
		repeat(r, 3, time.Second, newReport(2, 1, 1))
		check(t, "sum", r.Replicas(web, 2)[0], newReport(2, 3, 3).Replicas[0])
		r.Add(route.Counts{})
		check(t, "open requests", r.Replicas(web, 2)[0].Open, 0)
		r.SetTable(newTable(1))
		r.SetTable(newTable(1, 2))
		check(t, "replicas in the next deploy", len(r.Replicas(web, 2)), 0)
	})
}

func TestBaseline(t *testing.T) {
	withRecorder(t, func(t *testing.T, r *Recorder) {
		r.Add(newReport(1, 0, 1000))
		repeat(r, 1, time.Hour, newReport(1, 90, 0))
		r.SetTable(newTable(1, 2))
		repeat(r, 1, time.Minute, newReport(1, 5, 3))
		r.Add(newReport(2, 0, 1000))
		r.Add(route.Counts{Programs: []route.ProgramCounts{{App: "shop", Program: "web", Unavailable: 2}}})
		want := Baseline{Recent: Tally{Requests: 100, Failed: 5}, Rollout: Tally{Requests: 10, Failed: 5}}
		check(t, "baseline", r.Baseline(web, 1, time.Second), want)
		check(t, "share", want.Share(), 0.5)
		r.SetTable(newTable(2))
		time.Sleep(time.Hour)
		check(t, "baseline after the version has stopped", r.Baseline(web, 1, time.Hour+time.Second), want)
	})
}

func TestLastingFailures(t *testing.T) {
	for name, test := range map[string]struct {
		times        int
		pause        time.Duration
		good, failed uint64
		isStopped    bool
		want         int
	}{
		"steady":       {times: 31, pause: time.Second, good: 9, failed: 1, want: 1},
		"long":         {times: 900, pause: time.Second, failed: 1, want: 1},
		"few visitors": {times: 8, pause: 30 * time.Second, failed: 1, want: 1},
		"burst":        {times: 15, pause: time.Second, failed: 100},
		"small share":  {times: 900, pause: time.Second, good: 99, failed: 1},
		"stopped":      {times: 900, pause: time.Second, failed: 1, isStopped: true},
	} {
		withRecorder(t, func(t *testing.T, r *Recorder) {
			if test.isStopped {
				r.SetTable(newTable())
			}
			repeat(r, test.times, test.pause, newReport(1, test.good, test.failed))
			r.SetTable(newTable(1))
			check(t, name, len(r.LastingFailures()), test.want)
			repeat(r, 25, test.pause, newReport(1, 10, 0))
			r.Add(newReport(1, 10, 1))
			check(t, name+", after the repair", len(r.LastingFailures()), 0)
		})
	}
}

func TestHangsDifferFromLongPolling(t *testing.T) {
	for name, test := range map[string]struct {
		quick, slow, abandoned, errors uint64
		open, want                     int
	}{
		"all hang":                   {abandoned: 2, open: 10, want: 1},
		"a third hangs":              {quick: 2, abandoned: 1, open: 10, want: 1},
		"closed tabs":                {slow: 3, abandoned: 2, open: 20},
		"before the first poll ends": {abandoned: 1, open: 100},
		"each page leaves a poll":    {quick: 5, abandoned: 1, open: 10},
		"errors beside polls":        {slow: 8, abandoned: 1, errors: 1, open: 100, want: 1},
	} {
		withRecorder(t, func(t *testing.T, r *Recorder) {
			report := newReport(1, test.quick+test.slow, test.abandoned+test.errors)
			c := &report.Programs[0]
			c.Abandoned, c.Open = test.abandoned, test.open
			c.Durations = [16]uint64{0: test.quick + test.errors, 11: test.slow + test.abandoned}
			repeat(r, 30, time.Second, report)
			for range 60 {
				repeat(r, 1, time.Second, report)
				check(t, name, len(r.LastingFailures()), test.want)
			}
			repeat(r, 25, time.Second, newReport(1, 10, 0))
			check(t, name+", after the repair", len(r.LastingFailures()), 0)
		})
	}
}

func TestOutageEndsOldSuccesses(t *testing.T) {
	withRecorder(t, func(t *testing.T, r *Recorder) {
		repeat(r, 60, time.Second, newReport(1, 10, 0))
		check(t, "before the outage", r.Outcomes(web, 1, 0).HasSuccesses(), true)
		repeat(r, 3, time.Second, newReport(1, 0, 1))
		check(t, "roll-out that began in the outage", r.Outcomes(web, 1, time.Second).HasSuccesses(), false)
		repeat(r, latestRequests, time.Second, newReport(1, 0, 1))
		check(t, "roll-out that began before it", r.Outcomes(web, 1, time.Hour).HasSuccesses(), false)
	})
}

func TestPathsAndMinutesExpire(t *testing.T) {
	withRecorder(t, func(t *testing.T, r *Recorder) {
		report := newReport(1, 1, 1)
		report.Paths = []route.ProgramPaths{{App: "shop", Program: "web", Failed: route.FailedPaths{{Path: "/\n", Count: 1}}}}
		repeat(r, 500, slotLength, report)
		check(t, "slots", len(r.programs[web].history), historyMinutes*slotsPerMinute)
		check(t, "path", r.Summaries()[0].Paths[0].Path, "/%0A")
		time.Sleep(6 * time.Minute)
		check(t, "paths after a pause", len(r.Summaries()[0].Paths), 0)
		check(t, "minute in the pause", tallyResponses(r.Minutes(web)[5]), Tally{})
		check(t, "minute before it", tallyResponses(r.Minutes(web)[6]), Tally{Requests: 12, Failed: 6})
	})
}

func TestUnreachablePeers(t *testing.T) {
	withRecorder(t, func(t *testing.T, r *Recorder) {
		failed := route.Counts{Hops: []route.HopResult{{Node: "n2"}, {Node: "n3"}, {Node: "no member"}}}
		repeat(r, 2, time.Hour, failed)
		check(t, "after single failures", len(r.UnreachablePeers()), 0)
		repeat(r, 1, minOutage, failed)
		check(t, "after repeated failures", len(r.UnreachablePeers()), 1)
		r.Add(route.Counts{Hops: []route.HopResult{{Node: "n2", IsReached: true}}})
		check(t, "after a success", len(r.UnreachablePeers()), 0)
	})
}

func TestMemoryIsBounded(t *testing.T) {
	withRecorder(t, func(t *testing.T, r *Recorder) {
		for version := range 100 {
			r.SetTable(newTable(1, 2+version))
			repeat(r, 30, time.Second, newReport(1, 1, 0))
		}
		p := r.programs[web]
		check(t, "versions", len(p.versions), 2+maxEndedVersions)
		check(t, "samples", len(p.findVersion(1).requests), maxSamples)
		check(t, "slots", len(p.recent), int(recentPeriod/slotLength))
		r.SetTable(nil)
		r.Add(newReport(1, 1, 0))
		check(t, "programs without a table", len(r.Totals()), 0)
	})
}

func TestFailuresEndWithVersion(t *testing.T) {
	withRecorder(t, func(t *testing.T, r *Recorder) {
		repeat(r, 60, time.Second, newReport(1, 1, 1))
		check(t, "before the rollback", r.LastingFailures()[web].HasEndedWithVersion, false)
		r.SetTable(newTable(2))
		check(t, "after the rollback", r.LastingFailures()[web].HasEndedWithVersion, true)
		repeat(r, 5, time.Second, newReport(2, 1, 1))
		check(t, "after further failures", r.LastingFailures()[web].HasEndedWithVersion, false)
	})
}

func TestRollbackForgetsFailuresOfWithdrawnVersion(t *testing.T) {
	for name, test := range map[string]struct {
		oldFailures uint64
		tables      [][]int
		want        int
	}{
		"failed spare":             {tables: [][]int{{1, 2}}},
		"replaced version":         {tables: [][]int{{1, 2}, {2}, {1, 2}}},
		"no replica in between":    {tables: [][]int{{2}, {}}},
		"old version failed first": {oldFailures: 1, tables: [][]int{{1, 2}, {2}}, want: 1},
	} {
		withRecorder(t, func(t *testing.T, r *Recorder) {
			repeat(r, 60, time.Second, newReport(1, 1, test.oldFailures))
			for _, versions := range test.tables {
				r.SetTable(newTable(versions...))
				repeat(r, 45*len(versions), time.Second, newReport(2, 1, 1))
			}
			r.SetTable(newTable(1))
			repeat(r, 1, time.Second, newReport(2, 0, 5))
			check(t, name, len(r.LastingFailures()), test.want)
			repeat(r, 40, time.Second, newReport(1, 1, 1))
			check(t, name+", after failures of the restored version", len(r.LastingFailures()), 1)
		})
	}
}
