package probe

import (
	"context"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/supvisors/supvisors/internal/process"
)

func TestTimeoutOmitsPause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, start, results := New(), time.Now(), make(chan error, 1)
		defer p.Close()
		p.Start(Request{
			Check:   process.Check{Kind: process.CheckCommand},
			Run:     func(context.Context, func(syscall.WaitStatus)) (func(), error) { return func() {}, nil },
			Timeout: 3 * time.Second,
			Now:     func() time.Time { return start.Add(max(0, time.Since(start)-10*time.Second)) },
		}, func(err error) { results <- err })
		if err := <-results; err.Error() != "no response within 3 s" || time.Since(start) != 13*time.Second {
			t.Errorf("got %q after %v", err, time.Since(start))
		}
	})
}
