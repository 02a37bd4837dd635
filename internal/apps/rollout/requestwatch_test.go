package rollout

import (
	"strings"
	"testing"
	"time"
)

// A soakStory describes the visitors of a deploy, in seconds from the beginning of its soak.
type soakStory struct {
	soak int
	// oldStops is the second in which the last old replica stops.
	oldStops int
	// visit adds the requests of one second to the total.
	visit func(second int, total *RequestTally)
}

// play returns the verdict, its second, and the warning.
func (s soakStory) play() (second int, warning string, err error) {
	var w RequestWatch
	total := RequestTally{Paths: "GET /cart"}
	for second = 1; err == nil && (second <= s.soak || w.IsPending()); second++ {
		now, before := time.Unix(int64(second), 0), total
		s.visit(second, &total)
		if second >= s.oldStops {
			total.OldEnded, total.OldFailed = before.OldEnded, before.OldFailed
		}
		if second == s.soak {
			w.EndSoak(now)
		}
		known := total
		if w.NeedsBaseline(total) { // The old version has had five busy minutes without a failure.
			known.OldIsServing, known.OldHasSuccesses, known.OldServed = second < s.oldStops, true, 1000
		} else {
			known.OldEnded, known.OldFailed = 0, 0
		}
		err = w.Step(now, known, time.Minute)
	}
	for _, note := range w.TakeWarnings() {
		warning += note.Text
	}
	return second - 1, warning, err
}

// visit gives each version some requests, of which the given numbers fail.
func (t *RequestTally) visit(requests, newFailed, oldFailed uint64) {
	t.Ended += requests
	t.Failed += newFailed
	t.OldEnded += requests
	t.OldFailed += oldFailed
}

func countIf(condition bool, n uint64) uint64 {
	if condition {
		return n
	}
	return 0
}

func TestBadMomentFailsNoVersion(t *testing.T) {
	for name, visit := range map[string]func(age int, t *RequestTally){
		"outage": func(age int, t *RequestTally) {
			failed := countIf(age >= 0 && age <= 4, 20)
			t.visit(20, failed, failed)
		},
		"outage while the old replica is busy": func(age int, t *RequestTally) {
			failed := countIf(age >= 0 && age <= 4, 20)
			t.visit(20, failed, 0)
			t.OldEnded -= failed
		},
		"scanner at the new replica": func(age int, t *RequestTally) { t.visit(20, countIf(age == 0, 19), 0) },
		"scanner with status 400": func(age int, t *RequestTally) {
			t.visit(countIf(age == 0, 20), 0, 0)
			t.Doubtful = t.Ended
		},
		"slow export": func(age int, t *RequestTally) {
			t.visit(5, countIf(age == 0, 1), 0)
			t.Timeouts = t.Failed
		},
		"scanner, then a slow export": func(age int, t *RequestTally) {
			t.visit(6, countIf(age == 0, 6)+countIf(age == 8, 1), 0)
			t.Timeouts += countIf(age == 8, 1)
		},
		"impatient visitor": func(age int, t *RequestTally) { t.LeftEarly += countIf(age == 0, 3) },
	} {
		for begins := 1; begins <= 10; begins++ {
			for oldStops := range 30 {
				story := soakStory{soak: 10, oldStops: oldStops, visit: func(s int, t *RequestTally) { visit(s-begins, t) }}
				if _, warning, err := story.play(); err != nil || !strings.Contains(warning, "GET /cart") {
					t.Fatalf("%s in second %d, old replica until %d: got %v and %q", name, begins, oldStops, err, warning)
				}
			}
		}
	}
}

func TestLastingFailuresFailVersion(t *testing.T) {
	for name, test := range map[string]struct {
		visit func(second int, t *RequestTally)
		// besideOld and alone are the seconds of the failure. They are 0 if the version passes.
		besideOld, alone int
	}{
		"status 500":   {visit: func(_ int, t *RequestTally) { t.visit(20, 10, 0) }, besideOld: 2, alone: 7},
		"few visitors": {visit: func(_ int, t *RequestTally) { t.visit(3, 3, 0) }, besideOld: 3, alone: 9},
		"long outage":  {visit: func(_ int, t *RequestTally) { t.visit(20, 20, 20) }, alone: 7},
		"visitors give up": {besideOld: 2, alone: 7, visit: func(_ int, t *RequestTally) {
			t.visit(5, 5, 0)
			t.Abandoned = t.Failed
		}},
		"one client hangs": {besideOld: 12, alone: 12, visit: func(second int, t *RequestTally) {
			t.visit(30, countIf(second%10 == 2, 1), 0)
			t.Timeouts = t.Failed
		}},
		"status 400": {besideOld: 7, alone: 7, visit: func(_ int, t *RequestTally) {
			t.visit(20, 0, 0)
			t.Doubtful = t.Ended
		}},
	} {
		for oldStops, want := range map[int]int{0: test.alone, 1000: test.besideOld} {
			second, _, err := soakStory{soak: 2, oldStops: oldStops, visit: test.visit}.play()
			if (err != nil) != (want > 0) || err != nil && second != want {
				t.Errorf("%s, old replica until %d: got %v in second %d, want second %d", name, oldStops, err, second, want)
			}
		}
	}
}

func TestSecondLookEndsWithAnswer(t *testing.T) {
	every := func(gap, until int) func(int) uint64 {
		return func(s int) uint64 { return countIf(s%gap == 0 && s <= until, 1) }
	}
	at := func(counts map[int]uint64) func(int) uint64 { return func(s int) uint64 { return counts[s] } }
	for name, test := range map[string]struct {
		failures   func(second int) uint64
		successes  uint64
		soak, ends int
		fails      bool
	}{
		"every 3 s":           {failures: every(3, 999), soak: 20, ends: 33, fails: true},
		"every 8 s":           {failures: every(8, 999), soak: 60, ends: 80, fails: true},
		"every 15 s":          {failures: every(15, 999), soak: 80, ends: 150, fails: true},
		"two minutes at most": {failures: every(40, 999), soak: 200, ends: 325},
		"four mean gaps":      {failures: every(8, 48), soak: 60, ends: 80},
		"ten quiet seconds":   {failures: at(map[int]uint64{1: 20, 14: 1}), soak: 10, ends: 24},
		"burst":               {failures: at(map[int]uint64{1: 20}), soak: 10, ends: 16},
		"after the look":      {failures: at(map[int]uint64{1: 20, 8: 2, 30: 2, 50: 1}), soak: 60, ends: 50, fails: true},
		"usual failures": {
			failures: func(s int) uint64 { return 1 + countIf(s == 1, 20) }, successes: 100, soak: 10, ends: 16,
		},
	} {
		visit := func(s int, t *RequestTally) { t.visit(test.successes+test.failures(s), test.failures(s), 0) }
		second, _, err := soakStory{soak: test.soak, visit: visit}.play()
		if (err != nil) != test.fails || second != test.ends {
			t.Errorf("%s: got %v in second %d, want failure %t in second %d", name, err, second, test.fails, test.ends)
		}
	}
}

func TestSoakWithOnlyFailuresGetsSecondLook(t *testing.T) {
	fail := func(t *RequestTally, n uint64) { t.visit(n, n, 0) }
	for name, test := range map[string]struct {
		visit func(second int, t *RequestTally)
		ends  int
		fails bool
	}{
		"an order every 7 s": {visit: func(s int, t *RequestTally) { fail(t, countIf(s%7 == 0, 1)) }, ends: 49, fails: true},
		"lone failure":       {visit: func(s int, t *RequestTally) { fail(t, countIf(s == 3, 1)) }, ends: 25},
		"four failures, and four more in the look": {
			visit: func(s int, t *RequestTally) { fail(t, countIf(s == 9 || s == 16, 4)) }, ends: 26,
		},
		"outage at the end of the soak": {
			visit: func(s int, t *RequestTally) { fail(t, countIf(s >= 10 && s < 15, 3)) }, ends: 25,
		},
		"lone failure, then impatient visitors": {ends: 40, visit: func(s int, t *RequestTally) {
			fail(t, countIf(s == 3, 1))
			t.LeftEarly += countIf(s == 16, 3)
		}},
		"a failure and a success": {ends: 10, visit: func(s int, t *RequestTally) {
			t.visit(countIf(s == 1 || s == 9, 1), countIf(s == 1, 1), 0)
		}},
		"maintenance mode": {ends: 10, visit: func(s int, t *RequestTally) {
			fail(t, countIf(s%7 == 0, 1))
			t.IsInMaintenance = true
		}},
	} {
		second, _, err := soakStory{soak: 10, visit: test.visit}.play()
		if (err != nil) != test.fails || second != test.ends {
			t.Errorf("%s: got %v in second %d, want failure %t in second %d", name, err, second, test.fails, test.ends)
		}
	}
}

func TestFailuresCountOnOneNodeAndOnAll(t *testing.T) {
	visitElsewhere := func(t *RequestTally, requests, failed uint64) {
		t.Elsewhere.Ended += requests
		t.Elsewhere.Failed += failed
	}
	for name, test := range map[string]struct {
		visit func(second int, t *RequestTally)
		ends  int
		want  string
	}{
		"an order every 8 s, of which this node gets one": {
			visit: func(s int, t *RequestTally) {
				t.visit(countIf(s == 8, 1), countIf(s == 8, 1), 0)
				visitElsewhere(t, countIf(s > 8 && s%8 == 0, 1), countIf(s > 8 && s%8 == 0, 1))
			},
			ends: 48,
			want: "5 of 5 requests failed (previous version: 0.0%); these are the requests on all nodes",
		},
		"half of the requests fail, too few on each node": {
			visit: func(s int, t *RequestTally) {
				t.visit(countIf(s%4 == 0, 2), countIf(s%4 == 0, 1), 0)
				visitElsewhere(t, countIf(s%4 == 0, 4), countIf(s%4 == 0, 2))
			},
			ends: 20,
			want: "6 of 12 requests failed",
		},
		"only this host is broken": {
			visit: func(_ int, t *RequestTally) {
				t.visit(5, 5, 0)
				visitElsewhere(t, 500, 0)
			},
			ends: 7,
			want: "5 of 5 requests failed (previous version: 0.0%); requests had failed earlier",
		},
		"a lone failure, and a success elsewhere": {
			visit: func(s int, t *RequestTally) {
				t.visit(countIf(s == 1, 1), countIf(s == 1, 1), 0)
				visitElsewhere(t, countIf(s == 5, 1), 0)
			},
			ends: 10,
		},
		"a scanner on all nodes": {
			visit: func(s int, t *RequestTally) {
				t.visit(countIf(s == 1, 3), countIf(s == 1, 3), 0)
				visitElsewhere(t, countIf(s == 1, 6), countIf(s == 1, 6))
			},
			ends: 16,
		},
	} {
		second, _, err := soakStory{soak: 10, visit: test.visit}.play()
		if (err != nil) != (test.want != "") || err != nil && !strings.Contains(err.Error(), test.want) || second != test.ends {
			t.Errorf("%s: got %v in second %d, want %q in second %d", name, err, second, test.want, test.ends)
		}
	}
}
