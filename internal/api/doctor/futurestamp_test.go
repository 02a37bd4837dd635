package doctor

import (
	"testing"
	"time"
)

func TestFutureStamp(t *testing.T) {
	now := time.Now()
	for lead, want := range map[time.Duration]int{-time.Hour: 0, 20 * time.Second: 0, 2 * time.Hour: 1} {
		if got := FutureStamp(now.Add(lead), now); len(got) != want {
			t.Errorf("a timestamp that is %v ahead gives %v, want %d problems", lead, got, want)
		}
	}
}
