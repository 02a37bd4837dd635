package traffic

import (
	"testing"
	"time"
)

func TestQuietSiteWhoseRequestsAllFail(t *testing.T) {
	for name, end := range map[string]func(*Recorder){
		"a success":    func(r *Recorder) { r.Add(newReport(1, 1, 0)) },
		"a deploy":     func(r *Recorder) { r.SetTable(newTable(2)) },
		"an idle hour": func(*Recorder) { time.Sleep(streakMemory) },
	} {
		for _, pause := range []time.Duration{time.Second, 20 * time.Minute} {
			withRecorder(t, func(t *testing.T, r *Recorder) {
				r.Add(newReport(1, 100, 0))
				repeat(r, 2, pause, newReport(1, 0, 1))
				check(t, "after two failures", len(r.LastingFailures()), 0)
				repeat(r, 1, pause, newReport(1, 0, 1))
				time.Sleep(minStreakAge)
				check(t, "after three failures", r.LastingFailures()[web].Tally, Tally{Requests: 3, Failed: 3})
				end(r)
				time.Sleep(reportLag)
				check(t, "after "+name, len(r.LastingFailures()), 0)
			})
		}
	}
}

func TestEndedVersionLeavesNoStreak(t *testing.T) {
	for ended, remaining := range map[int]int{1: 2, 2: 1} {
		withRecorder(t, func(t *testing.T, r *Recorder) {
			r.SetTable(newTable(1, 2))
			r.Add(newReport(ended, 0, 5))
			r.SetTable(newTable(remaining))
			hung := newReport(ended, 0, 5)
			hung.Programs[0].DurationSum = 5 * time.Minute
			repeat(r, 1, time.Minute, hung)
			time.Sleep(minStreakAge)
			check(t, "after the old requests", len(r.LastingFailures()), 0)
			r.Add(newReport(remaining, 0, 3))
			time.Sleep(minStreakAge)
			check(t, "after new requests", len(r.LastingFailures()), 1)
		})
	}
}

func TestClosedTabsAreNoStreak(t *testing.T) {
	for polls, want := range map[uint64]int{0: 1, 10: 0} {
		withRecorder(t, func(t *testing.T, r *Recorder) {
			answered, left := newReport(1, 10, 0), newReport(1, 0, 3)
			answered.Programs[0].Durations[12] = polls
			left.Programs[0].Durations[12], left.Programs[0].Abandoned = 3, 3
			r.Add(answered)
			r.Add(left)
			time.Sleep(minStreakAge)
			check(t, "problems", len(r.LastingFailures()), want)
		})
	}
}
