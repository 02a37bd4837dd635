package appdata

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

// The bubble also fails the test if the worker leaves a goroutine behind.
func TestWorkerRunsOneStepAtATime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var got []string
		began, delays := time.Now(), []time.Duration{never, time.Minute, time.Second, never}
		w := worker{step: func(isWoken bool) time.Duration {
			got = append(got, fmt.Sprint(time.Since(began), " ", isWoken))
			time.Sleep(3 * time.Second)
			return delays[len(got)-1]
		}}
		for _, pause := range []time.Duration{time.Second, time.Second, 8 * time.Second, time.Hour} {
			w.wake()
			time.Sleep(pause)
		}
		synctest.Wait()
		if want := []string{"0s true", "3s true", "10s true", "14s false"}; !slices.Equal(got, want) {
			t.Errorf("steps = %q, want %q", got, want)
		}
	})
}
