package fence

import (
	"testing"
	"time"
)

func TestAlarm(t *testing.T) {
	a, err := NewAlarm()
	if err != nil {
		t.Fatal(err)
	}
	for _, after := range []time.Duration{-time.Second, 20 * time.Millisecond} {
		a.Set(Now() + time.Hour)
		at := Now() + after
		if a.Set(at); !a.Wait() || Now() < at {
			t.Errorf("an alarm for %v rings %v early, or not at all", after, at-Now())
		}
	}
	a.Set(Now() + time.Hour)
	go a.Close()
	if a.Wait() {
		t.Error("it rings after Close")
	}
}
