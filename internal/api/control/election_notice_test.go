package control

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestOnlyLongWaitIsAnnounced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for election, want := range map[time.Duration]int{longWait / 2: 0, 3 * longWait: 1} {
			notices, began := 0, time.Now()
			w := ElectionWaiter{OnLongWait: func(time.Duration) { notices++ }}
			w.waitWhile(t.Context(), func() bool { return time.Since(began) < election })
			if notices != want {
				t.Errorf("an election of %s is announced %d times, want %d", election, notices, want)
			}
		}
	})
}
