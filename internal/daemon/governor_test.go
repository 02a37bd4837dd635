package daemon

import (
	"runtime"
	"testing"
	"testing/synctest"
	"time"
)

// machine stands for the CPU clock and the scheduler under a governor.
type machine struct {
	*governor
	cpu, due time.Duration // due is 0 without an alarm
	noAlarms bool
	limited  bool
}

func newMachine() *machine {
	m := &machine{}
	m.governor = &governor{
		cpuTime: func() time.Duration { return m.cpu },
		alarm:   m,
		limit:   func(idle bool) { m.limited = idle },
	}
	return m
}

func (m *machine) set(after time.Duration) bool { m.due = m.cpu + after; return !m.noAlarms }

func (m *machine) close() {}

// work uses a share of a core for some time. It reports whether the daemon has one processor then.
func (m *machine) work(load float64, length time.Duration) bool {
	for range length / time.Millisecond {
		time.Sleep(time.Millisecond)
		synctest.Wait()
		m.mu.Lock()
		m.cpu += time.Duration(load * float64(time.Millisecond))
		rings := m.due != 0 && m.cpu >= m.due && !m.noAlarms
		if rings {
			m.due = 0
		}
		m.mu.Unlock()
		if rings {
			m.measure()
		}
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.limited
}

func TestGovernor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newMachine()
		for _, step := range []struct {
			what     string
			expected bool
			load     float64
			length   time.Duration
			want     bool
		}{
			{"the launch", true, 0, calmTime - time.Millisecond, false},
			{"a rest", false, 0, time.Second, true},
			{"light work", false, idleLoad / 2, 10 * time.Second, true},
			{"a burst", false, 1, 2 * idleSlice, false},
			{"steady work", false, 2 * idleLoad, 10 * time.Second, false},
			{"the next rest", false, 0, 2 * calmTime, true},
			{"work that was announced", true, 0, 0, false},
		} {
			if step.expected {
				m.expectWork()
			}
			if got := m.work(step.load, step.length); got != step.want {
				t.Errorf("%s: one processor is %v, want %v", step.what, got, step.want)
			}
		}
		m.work(0, 2*calmTime)
		m.stop()
		if m.expectRest(); m.work(idleLoad/2, 2*calmTime) {
			t.Error("the process has one processor after the stop")
		}
	})
}

// Without an alarm, the daemon would never learn that it is busy again.
func TestGovernorNeedsAnAlarm(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newMachine()
		m.noAlarms = true
		if m.expectWork(); m.work(0, 3*calmTime) {
			t.Error("the daemon has one processor")
		}
	})
}

func TestGovernorLeavesTheUsersChoice(t *testing.T) {
	t.Setenv("GOMAXPROCS", "3")
	g := newGovernor()
	if g.expectWork(); g != nil {
		t.Error("there is a governor")
	}
}

func TestAlarmRingsAfterCPUTime(t *testing.T) {
	rang := make(chan time.Duration, 1)
	alarm := &cpuAlarm{ring: func() { rang <- cpuTime() }}
	defer alarm.close()
	for range 2 {
		before := cpuTime()
		if !alarm.set(idleSlice) {
			t.Skip("the system has no timer of CPU time")
		}
		for len(rang) == 0 && cpuTime()-before < time.Minute {
			runtime.Gosched()
		}
		if len(rang) == 0 {
			t.Fatal("the alarm does not ring")
		}
		if after := <-rang - before; after < idleSlice/2 {
			t.Errorf("the alarm rang after %v of CPU time, want %v", after, idleSlice)
		}
	}
}
