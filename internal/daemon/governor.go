package daemon

import (
	"os"
	"os/signal"
	"runtime"
	"sync"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

const (
	// idleLoad is the share of a core below which the daemon is idle.
	idleLoad = 0.05
	// idleSlice is the CPU time after which an idle daemon measures its load again. A busy one does so after calmTime.
	idleSlice = 10 * time.Millisecond
)

// governor runs an idle daemon on one processor, and a busy one on all. With several processors, Go wakes a second thread for each goroutine that becomes
// ready, and at rest that thread finds nothing to do. A nil governor leaves the number of processors alone.
type governor struct {
	cpuTime func() time.Duration
	alarm   interface { // calls measure
		set(cpu time.Duration) bool
		close()
	}
	limit func(idle bool)

	mu      sync.Mutex
	idle    bool
	stopped bool
	since   time.Time     // when the measurement began
	spent   time.Duration // the CPU time until then
	calm    *time.Timer
}

// newGovernor returns nil if the user has set GOMAXPROCS.
func newGovernor() *governor {
	if os.Getenv("GOMAXPROCS") != "" {
		return nil
	}
	g := &governor{cpuTime: cpuTime, limit: limitProcessors}
	g.alarm = &cpuAlarm{ring: g.measure}
	return g
}

// expectWork gives the daemon all processors until it has been idle for calmTime.
func (g *governor) expectWork() { g.expect(false) }

// expectRest gives the daemon one processor until it is busy.
func (g *governor) expectRest() { g.expect(true) }

func (g *governor) expect(idle bool) {
	if g != nil {
		g.mu.Lock()
		defer g.mu.Unlock()
		if !g.stopped {
			g.begin(idle)
		}
	}
}

// stop gives the process all processors for good.
func (g *governor) stop() {
	if g != nil {
		g.mu.Lock()
		defer g.mu.Unlock()
		g.begin(false)
		g.calm.Stop()
		g.alarm.close()
		g.stopped = true
	}
}

// measure decides by the load since the last decision.
func (g *governor) measure() {
	g.mu.Lock()
	defer g.mu.Unlock()
	if !g.stopped {
		g.begin((g.cpuTime() - g.spent).Seconds() < idleLoad*time.Since(g.since).Seconds())
	}
}

// begin starts the next measurement.
func (g *governor) begin(idle bool) {
	g.since, g.spent = time.Now(), g.cpuTime()
	if g.calm != nil {
		g.calm.Stop()
	}
	if !idle {
		g.calm = time.AfterFunc(calmTime, g.measure)
	}
	if idle = idle && g.alarm.set(idleSlice); idle != g.idle {
		g.idle = idle
		g.limit(idle)
	}
}

func limitProcessors(idle bool) {
	if idle {
		runtime.GOMAXPROCS(1)
	} else {
		runtime.SetDefaultGOMAXPROCS()
	}
}

func cpuTime() time.Duration {
	var used unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_PROCESS_CPUTIME_ID, &used) // every kernel has this clock
	return time.Duration(used.Nano())
}

// cpuAlarm rings after the process has used some CPU time. The kernel's timer sends SIGALRM. Unlike a timer of setitimer, it ends with an exec, so it cannot
// kill the next image of an upgrade.
type cpuAlarm struct {
	ring    func()
	signals chan os.Signal // nil until the timer exists
	timer   int32
}

// set has ring called once, and reports whether the kernel has such a timer.
func (a *cpuAlarm) set(after time.Duration) bool {
	if a.signals == nil && !a.open() {
		return false
	}
	once := unix.ItimerSpec{Value: unix.NsecToTimespec(after.Nanoseconds())}
	_, _, errno := unix.RawSyscall6(unix.SYS_TIMER_SETTIME, uintptr(a.timer), 0, uintptr(unsafe.Pointer(&once)), 0, 0, 0)
	return errno == 0
}

func (a *cpuAlarm) open() bool {
	if _, _, errno := unix.RawSyscall(unix.SYS_TIMER_CREATE, unix.CLOCK_PROCESS_CPUTIME_ID, 0, uintptr(unsafe.Pointer(&a.timer))); errno != 0 {
		return false
	}
	a.signals = make(chan os.Signal, 1)
	signal.Notify(a.signals, unix.SIGALRM)
	go func() {
		for range a.signals {
			a.ring()
		}
	}()
	return true
}

func (a *cpuAlarm) close() {
	if a.signals != nil {
		_, _, _ = unix.RawSyscall(unix.SYS_TIMER_DELETE, uintptr(a.timer), 0, 0) // it exists
		signal.Stop(a.signals)
		close(a.signals)
	}
}
