package schedule

import (
	"testing"
	"time"
)

func TestClock(t *testing.T) {
	begin := time.Now()
	c := NewClock(begin)
	monotonic, wall := begin, begin.Round(0)
	for _, step := range []struct{ passes, set, told time.Duration }{
		{time.Hour, 0, 0},
		{time.Hour, -time.Hour, -time.Hour},
		{time.Minute, 0, 0},
		{0, 600 * time.Millisecond, 0},
		{0, 600 * time.Millisecond, 1200 * time.Millisecond},
		{time.Minute, 24 * time.Hour, 24 * time.Hour},
		{time.Second, 0, 0},
	} {
		monotonic, wall = monotonic.Add(step.passes), wall.Add(step.passes+step.set)
		if by := c.detectJump(monotonic, wall); by != step.told {
			t.Errorf("set by %v after %v: told %v, want %v", step.set, step.passes, by, step.told)
		}
	}
	if by := c.DetectJump(time.Now()); by.Abs() < time.Hour {
		t.Errorf("back at the present: %v", by)
	}
}
