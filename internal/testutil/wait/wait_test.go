package wait

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"
)

// recorder keeps the failure of a test instead of reporting it.
type recorder struct {
	testing.TB
	failure string
}

func (r *recorder) Fatalf(format string, args ...any) { r.failure = fmt.Sprintf(format, args...) }

func TestUntil(t *testing.T) {
	for _, c := range []struct {
		name                string
		timeout, holdsAfter time.Duration
		want                string
	}{
		{name: "at once without any time"},
		{name: "in time", timeout: time.Second, holdsAfter: time.Second / 2},
		{
			name:       "late",
			timeout:    time.Second,
			holdsAfter: time.Minute,
			want:       "timed out after 1s waiting until it holds",
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := &recorder{TB: t}
				start := time.Now()
				Until(r, c.timeout, "it holds", func() bool { return time.Since(start) >= c.holdsAfter })
				if r.failure != c.want {
					t.Errorf("got failure %q, want %q", r.failure, c.want)
				}
			})
		})
	}
}

func TestUntilNoProblemReportsLastProblem(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := &recorder{TB: t}
		checks := 0
		UntilNoProblem(r, time.Second, "it holds", func() string {
			checks++
			return fmt.Sprint("check ", checks)
		})
		if want := fmt.Sprint("timed out after 1s waiting until it holds: check ", checks); r.failure != want {
			t.Errorf("got failure %q, want %q", r.failure, want)
		}
	})
}
