package supervisor

import (
	"errors"
	"io/fs"
	"testing"
	"testing/synctest"
	"time"
)

func TestDiskQueueWaitsOnceForSlowDisk(t *testing.T) {
	var q diskQueue
	synctest.Test(t, func(t *testing.T) {
		release := make(chan struct{})
		if err := q.run(func() error { <-release; return nil }); err != nil {
			t.Errorf("slow operation: %v", err)
		}
		began, hasRun := time.Now(), false
		if err := q.run(func() error { hasRun = true; return nil }); err != nil || time.Since(began) > 0 {
			t.Errorf("queued operation: got %v after %v, want nil at once", err, time.Since(began))
		}
		close(release)
		synctest.Wait()
		if !hasRun {
			t.Error("the queued operation did not run")
		}
		if err := q.run(func() error { return fs.ErrPermission }); !errors.Is(err, fs.ErrPermission) {
			t.Errorf("after the backlog: got %v, want the error of the operation", err)
		}
	})
}
