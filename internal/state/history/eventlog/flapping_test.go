package eventlog

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

func TestFlapping(t *testing.T) {
	begin := time.Unix(1000, 0)
	at := func(seconds float64) time.Time { return begin.Add(time.Duration(seconds * float64(time.Second))) }
	var f flapping
	admit := func(key string, seconds float64) string {
		if f.admit(Record{Code: key, Message: fmt.Sprintf("%s at %v", key, seconds)}, key, at(seconds)) {
			return "logged"
		}
		return "counted"
	}
	for n := range flapLimit {
		if got := admit("a", float64(n)); got != "logged" {
			t.Fatalf("event %d is %s", n+1, got)
		}
	}
	for _, c := range []struct {
		key     string
		seconds float64
		want    string
	}{
		{"a", 10, "counted"}, {"b", 10, "logged"}, {"a", 11, "counted"}, {"a", 59.9, "counted"},
		// A new window has begun, although the summary of the previous one has not been collected.
		{"a", 60, "logged"},
	} {
		if got := admit(c.key, c.seconds); got != c.want {
			t.Errorf("%s at %v is %s, want %s", c.key, c.seconds, got, c.want)
		}
	}
	if end, ok := f.nextExpiry(); !ok || !end.Equal(at(60)) {
		t.Errorf("the oldest window ends at %v, %v", end, ok)
	}
	messages := func(rs []Record) (out []string) {
		for _, r := range rs {
			out = append(out, r.Message)
		}
		return out
	}
	if got := messages(f.takeExpired(at(59.9), false)); got != nil {
		t.Errorf("a summary too early: %q", got)
	}
	if got := messages(f.takeExpired(at(75), false)); !slices.Equal(got,
		[]string{"3 more times within 60 seconds: a at 59.9"}) {
		t.Errorf("summaries %q", got)
	}
	// The new window keeps counting after the old one was collected.
	for n := range flapLimit - 1 {
		if got := admit("a", 76+float64(n)/10); got != "logged" {
			t.Errorf("event %d of the second minute is %s", n+2, got)
		}
	}
	if got := admit("a", 78); got != "counted" {
		t.Errorf("event %d of the second minute is %s", flapLimit+1, got)
	}
	if got := messages(f.takeExpired(at(78), true)); !slices.Equal(got,
		[]string{"1 more times within 60 seconds: a at 78"}) {
		t.Errorf("summaries at the end %q", got)
	}
	if !f.isEmpty() || len(f.windows) > 0 {
		t.Errorf("left over: %v", f)
	}
}

func TestFlappingIsBounded(t *testing.T) {
	var f flapping
	for n := range 2 * maxFlaps {
		if !f.admit(Record{}, fmt.Sprint(n), time.Unix(0, 0)) {
			t.Fatalf("event %d is not logged", n)
		}
	}
	if len(f.queue) != maxFlaps || len(f.windows) != maxFlaps {
		t.Errorf("%d and %d are watched", len(f.queue), len(f.windows))
	}
}

// TestFlappingProcess logs a process that exits every 1.1 seconds for three minutes (55 times a minute), and
// another that exits once.
func TestFlappingProcess(t *testing.T) {
	path := newPath(t)
	synctest.Test(t, func(t *testing.T) {
		l, _ := open(t, path, Limits{})
		for n := range 165 {
			l.Append(Record{Code: CodeContainerStopped, Message: "died", Source: Service{URL: "web"}})
			if n == 30 {
				l.Append(Record{Code: CodeContainerStopped, Message: "died", Source: Service{URL: "db"}})
				l.Append(Record{Code: CodeContainerRunning, Message: "runs", Source: Service{URL: "web"}})
			}
			time.Sleep(1100 * time.Millisecond)
		}
		time.Sleep(time.Second)
		synctest.Wait()
		var got []string
		for _, r := range read(t, l, nil) {
			got = append(got, r.Message)
		}
		var want []string
		for minute := range 3 {
			want = append(want, slices.Repeat([]string{"died"}, flapLimit)...)
			if minute == 0 {
				want = append(want, "died", "runs")
			}
			want = append(want, "45 more times within 60 seconds: died")
		}
		if !slices.Equal(got, want) {
			t.Errorf("got  %q\nwant %q", got, want)
		}
		l.Close()
	})
}

// TestFlappingAtTheEnd checks that Close logs the summaries of flapping events, and that AppendSync never
// suppresses an event.
func TestFlappingAtTheEnd(t *testing.T) {
	path := newPath(t)
	l, _ := open(t, path, Limits{})
	event := Record{Code: CodeStateChanged, Message: "again", Source: Node{ID: "sup01"}}
	var lastID, counted int
	for range 25 {
		if l.Append(event) != 0 {
			lastID++
		} else {
			counted++
		}
	}
	if _, err := l.AppendSync(t.Context(), event); err != nil {
		t.Fatal(err)
	}
	if lastID != flapLimit || counted != 15 || l.Lost() != 0 {
		t.Errorf("%d logged, %d counted, %d lost", lastID, counted, l.Lost())
	}
	if err := l.Close(); err != nil {
		t.Fatal(err)
	}
	l, _ = open(t, path, Limits{})
	got := read(t, l, nil)
	if len(got) != flapLimit+2 || got[flapLimit].Message != "again" ||
		got[flapLimit+1].Message != "15 more times within 60 seconds: again" {
		t.Errorf("got %+v", got)
	}
	if last := got[len(got)-1]; last.Code != event.Code || last.Source != event.Source ||
		last.ID != uint64(flapLimit+2) {
		t.Errorf("the summary is %+v", last)
	}
}
