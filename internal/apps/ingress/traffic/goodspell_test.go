package traffic

import (
	"testing"
	"time"
)

func TestGoodSpellBelongsToOneVersion(t *testing.T) {
	for _, good := range []uint64{0, 3} {
		withRecorder(t, func(t *testing.T, r *Recorder) {
			repeat(r, 10, time.Second, newReport(1, 50, 0))
			r.SetTable(newTable(2))
			r.Add(newReport(1, 50, 0))
			repeat(r, 10, time.Second, newReport(2, good, 0))
			repeat(r, 60, time.Second, newReport(2, 2, 1))
			r.Add(newReport(2, 2, 0))
			check(t, "good requests", r.LastingFailures()[web].Good.Requests, 10*good)
		})
	}
}

func TestHeadsAloneAreNoGoodSpell(t *testing.T) {
	for _, served := range []uint64{0, 50} {
		withRecorder(t, func(t *testing.T, r *Recorder) {
			report := newReport(1, 50, 0)
			report.Programs, report.Replicas[0].Served = nil, served
			r.Add(report)
			repeat(r, 40, time.Second, newReport(1, 0, 1))
			check(t, "good requests", r.LastingFailures()[web].Good.Requests, served)
		})
	}
}
