package daemon

import (
	"testing"
	"testing/synctest"
	"time"
)

// A start is over when it is quiet, or after a minute when it never is.
func TestSettler(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		is := func(s *settler, over bool) {
			t.Helper()
			if s.over.Load() != over {
				t.Errorf("over: %v, wanted %v", s.over.Load(), over)
			}
		}
		quiet := newSettler()
		for range 5 {
			time.Sleep(quietTime - time.Millisecond)
			quiet.heard()
		}
		is(quiet, false)
		time.Sleep(quietTime)
		synctest.Wait()
		is(quiet, true)
		quiet.heard()
		quiet.stop()
		is(quiet, true)

		restless := newSettler()
		for begin := time.Now(); time.Since(begin) < startLimit-quietTime/2; {
			time.Sleep(quietTime / 2)
			restless.heard()
		}
		is(restless, false)
		time.Sleep(quietTime)
		synctest.Wait()
		is(restless, true)

		stopped := newSettler()
		stopped.stop()
		time.Sleep(quietTime)
		is(stopped, false)
	})
}
