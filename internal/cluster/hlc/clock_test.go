package hlc

import (
	"testing"
	"time"
)

func TestNext(t *testing.T) {
	var clock Clock
	for _, step := range []struct {
		name                 string
		observed, wall, want int64
	}{
		{name: "the first command", wall: 100, want: 100},
		{name: "the wall clock stands still", wall: 100, want: 101},
		{name: "the wall clock is set back", wall: 50, want: 102},
		{name: "a peer is ahead", observed: 500, wall: 200, want: 501},
		{name: "a peer is behind", observed: 10, wall: 200, want: 502},
		{name: "the wall clock has caught up", wall: 900, want: 900},
	} {
		clock.Observe(step.observed)
		if got := clock.Next(step.wall); got != step.want || clock.Latest() != got {
			t.Errorf("%s: Next = %d and Latest = %d, want %d", step.name, got, clock.Latest(), step.want)
		}
	}
}

func TestLaterCommandWinsAfterClockWasAhead(t *testing.T) {
	start := time.Unix(1_800_000_000, 0)
	at := func(d time.Duration) int64 { return start.Add(d).UnixMicro() }
	for _, lead := range []time.Duration{5 * time.Minute, 2*time.Hour + 3*time.Second, 400 * 24 * time.Hour} {
		var busy, quiet Clock
		busy.Observe(at(lead))
		var last int64
		for i := range 50 {
			next := busy.Next(at(time.Minute + time.Duration(i)*time.Millisecond))
			if next <= max(last, at(lead)) {
				t.Fatalf("lead %v: the timestamp %d is not above the earlier ones", lead, next)
			}
			last = next
		}
		if gain := last - at(lead); gain > period {
			t.Errorf("lead %v: the commands have added %d µs to it", lead, gain)
		}
		quiet.Observe(at(lead)) // This node has just restarted.
		if later := quiet.Next(at(time.Minute + time.Second)); later <= last {
			t.Errorf("lead %v: the later command has the timestamp %d, and an earlier one %d", lead, later, last)
		}
		if got, want := busy.Next(at(lead+time.Hour)), at(lead+time.Hour); got != want {
			t.Errorf("lead %v: the timestamp is %d after the wall clock has caught up, want %d", lead, got, want)
		}
	}
}
