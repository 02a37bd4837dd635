package child

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestAwaitAnnounced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := &Actor{cfg: Config{Shared: &Shared{}}}
		wantWait := func(situation string, want time.Duration) {
			t.Helper()
			began := time.Now()
			a.cfg.AwaitAnnounced(t.Context())
			if got := time.Since(began); got != want {
				t.Errorf("%s: waited %v, want %v", situation, got, want)
			}
		}
		wantWait("without a change", 0)
		a.announce()
		time.AfterFunc(time.Millisecond, a.endAnnouncement)
		wantWait("before the change is published", time.Millisecond)
		synctest.Wait()
		a.announce()
		wantWait("for an actor that hangs", announceTimeout)
		wantWait("for the same actor again", 0)
	})
}
