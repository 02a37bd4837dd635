package problems

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/supvisors/supvisors/internal/api/doctor"
)

func TestCrashLoopIsRememberedWhileItsNodeIsDown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var loops peerLoops
		crash := doctor.Symptom{IsReplica: true, IsOngoing: true, Last: time.Now(), RunEnds: []time.Time{time.Now()}}
		loops.complete(&summary{Symptoms: map[string][]doctor.Symptom{"n2": {crash}}, RequireLogin: []string{"n2"}})
		for _, want := range []int{1, 1, 0} {
			time.Sleep(4 * time.Minute)
			s := summary{Unknown: []string{"n2"}}
			loops.complete(&s)
			if len(s.allSymptoms()) != want || len(s.RequireLogin) != want {
				t.Errorf("after %v: got %+v, want %d symptoms that need a login", time.Since(crash.Last), s, want)
			}
		}
	})
}
