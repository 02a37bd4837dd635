package daemon

import (
	"testing"
	"testing/synctest"
	"time"
)

// TestSettler checks that memory is trimmed after a quiet period, or after a minute of constant state changes.
func TestSettler(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		is := func(s *memoryTrimmer, over bool) {
			t.Helper()
			if s.isDone.Load() != over {
				t.Errorf("over: %v, wanted %v", s.isDone.Load(), over)
			}
		}
		quiet := newMemoryTrimmer()
		for range 5 {
			time.Sleep(quietTime - time.Millisecond)
			quiet.postpone()
		}
		is(quiet, false)
		time.Sleep(quietTime)
		synctest.Wait()
		is(quiet, true)
		quiet.postpone()
		quiet.stop()
		is(quiet, true)

		restless := newMemoryTrimmer()
		for begin := time.Now(); time.Since(begin) < startLimit-quietTime/2; {
			time.Sleep(quietTime / 2)
			restless.postpone()
		}
		is(restless, false)
		time.Sleep(quietTime)
		synctest.Wait()
		is(restless, true)

		stopped := newMemoryTrimmer()
		stopped.stop()
		time.Sleep(quietTime)
		is(stopped, false)
	})
}
