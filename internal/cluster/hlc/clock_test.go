package hlc

import "testing"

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
