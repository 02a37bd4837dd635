package latch

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestLatch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var pool Pool
		for _, takes := range []time.Duration{0, time.Second, 3 * time.Second, time.Second, 3 * time.Second,
			3 * time.Second, 0} {
			l, begin := pool.Get(), time.Now()
			time.AfterFunc(takes, l.Open)
			const timeout = 2 * time.Second
			if opened := l.Wait(timeout); opened != (takes < timeout) || time.Since(begin) != min(takes, timeout) {
				t.Errorf("opened after %v: the wait gives %v after %v", takes, opened, time.Since(begin))
			}
		}
	})
}
