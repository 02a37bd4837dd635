package child

import (
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/process"
)

func TestProgramAdjustsWatchdog(t *testing.T) {
	for _, c := range []struct {
		messages string
		// failsAfter is 0 if the watchdog never fires.
		failsAfter time.Duration
	}{
		{messages: "READY=1", failsAfter: 3 * time.Second},
		{messages: "WATCHDOG_USEC=9000000 READY=1", failsAfter: 9 * time.Second},
		{messages: "READY=1 WATCHDOG_USEC=9000000", failsAfter: 9 * time.Second},
		{messages: "READY=1 WATCHDOG_USEC=soon", failsAfter: 3 * time.Second},
		{messages: "WATCHDOG_USEC=0 READY=1"},
		{messages: "READY=1 WATCHDOG_USEC=0"},
		{messages: "READY=1 EXTEND_TIMEOUT_USEC=9000000", failsAfter: 9 * time.Second},
	} {
		t.Run(c.messages, func(t *testing.T) {
			checked(t, func(s *process.Spec) {
				s.Ready, s.Watchdog, s.AliveAction = process.Check{Kind: process.CheckNotify}, 3*time.Second, process.AliveNone
			}, func(s *stage) {
				s.start()
				began := time.Now()
				inActor := func(f func()) { _ = s.call(s.t.Context(), func() error { f(); return nil }) }
				inActor(func() {
					s.Actor.notify = &notifySocket{} // The fake spawner opens no socket.
					for line := range strings.FieldsSeq(c.messages) {
						s.handleNotification(line)
					}
				})
				s.sleep(time.Minute)
				inActor(func() { s.Actor.notify = nil })
				var got time.Duration
				if since := s.Info().Unhealthy.Since; !since.IsZero() {
					got = since.Sub(began)
				}
				if got != c.failsAfter {
					t.Errorf("the watchdog has fired after %v, want %v", got, c.failsAfter)
				}
			})
		})
	}
}
