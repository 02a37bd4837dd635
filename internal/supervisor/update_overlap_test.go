package supervisor

import (
	"errors"
	"testing"
	"time"
)

// TestOverlappingUpdates checks that a group ends up with the configuration of the later of two updates.
func TestOverlappingUpdates(t *testing.T) {
	for _, c := range []struct {
		name, first, second, want string
		firstErr                  error
	}{
		{name: "removed process", first: grouped("a run", "b run"), second: grouped("b run"), want: "g:b RUNNING"},
		{name: "reverted process", first: grouped("a run", "b run"), second: grouped("a linger 3", "b cat"),
			want: "g:a RUNNING, g:b RUNNING"},
		{name: "remaining batch", first: grouped("a run", "b run", "c run"), second: grouped("a run", "b cat"),
			want: "g:a RUNNING, g:b RUNNING", firstErr: errSuperseded},
		{name: "start that hangs", first: grouped("a run;startsecs=9999", "b run"), second: grouped("a run", "b run"),
			want: "g:a RUNNING, g:b RUNNING"},
	} {
		t.Run(c.name, func(t *testing.T) {
			inWorldOfFile(t, grouped("a linger 3", "b run"), func(t *testing.T, w *world, configure func(string)) {
				w.Start()
				roll := func(programs string) <-chan error {
					time.Sleep(2 * time.Second)
					configure(programs)
					result := make(chan error, 1)
					go func() {
						_, readErr := w.Reread()
						_, err := w.RollGroup(t.Context(), t.Context(), "g")
						result <- errors.Join(readErr, err)
					}()
					return result
				}
				first := roll(c.first)
				second := roll(c.second)
				time.Sleep(time.Minute)
				expectText(t, "states", w.states(), c.want)
				expect(t, "outdated processes", names(w.Stale()), nil)
				if err := <-first; !errors.Is(err, c.firstErr) {
					t.Errorf("the first update returned %v, want %v", err, c.firstErr)
				}
				if err := <-second; err != nil {
					t.Errorf("the second update returned %v", err)
				}
			})
		})
	}
}
