package failover

import (
	"context"
	"errors"
	"fmt"
	"os"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/supvisors/supvisors/internal/lib/wakeup"
	"github.com/supvisors/supvisors/internal/supervisor/child"
	"github.com/supvisors/supvisors/internal/supervisor/fence"
	"github.com/supvisors/supvisors/internal/supervisor/leftover"
)

// responseTimeout is how long a watchdog may take to start, or to accept a list.
const responseTimeout = 5 * time.Second

// watchdog is the daemon's handle of a fence.FailoverWatchdog process. Apart from send, the methods accept nil.
type watchdog struct {
	child child.Child
	// pipe leads to the standard input. It is nil for the watchdog of the previous binary, and after a failed write.
	pipe      *os.File
	startedAt time.Time
	hasExited atomic.Bool
	wakeups   chan struct{}
}

// startWatchdog starts a watchdog. records is the path of the list of children. wakeups gets a token at its exit.
func startWatchdog(ctx context.Context, children *child.System, records string, wakeups chan struct{}) (*watchdog, error) {
	stdin, pipe, err := os.Pipe()
	if err != nil {
		return nil, fmt.Errorf("start the failover watchdog: %w", err)
	}
	defer stdin.Close()
	ctx, cancel := context.WithTimeout(ctx, responseTimeout)
	defer cancel()
	w := &watchdog{pipe: pipe, startedAt: time.Now(), wakeups: wakeups}
	w.child, err = children.Spawn(ctx, child.Command{
		Path:    child.Self(),
		Args:    fence.FailoverArgs(records),
		Env:     []string{"GOMAXPROCS=1"},
		UID:     -1,
		Umask:   -1,
		Stdin:   stdin,
		Discard: [3]bool{true, true, true},
	}, w)
	if err != nil {
		pipe.Close()
		return nil, fmt.Errorf("start the failover watchdog: %w", err)
	}
	w.child.Close(child.Stdin)
	return w, nil
}

// adoptWatchdog takes over the watchdog of the previous binary. It returns nil if that process does not run.
func adoptWatchdog(children *child.System, p leftover.Process, wakeups chan struct{}) *watchdog {
	if !leftover.Alive(p.PID, p.Started) {
		return nil
	}
	w := &watchdog{wakeups: wakeups}
	// Only the pipes of a child can make Adopt fail.
	w.child, _ = children.Adopt(child.SavedChild{PID: p.PID, FDs: [3]int{-1, -1, -1}}, w)
	return w
}

// Ready implements child.Sink.
func (*watchdog) Ready(child.Stream) {}

// Exited implements child.Sink.
func (w *watchdog) Exited(syscall.WaitStatus) {
	w.hasExited.Store(true)
	wakeup.Send(w.wakeups)
}

// isListening reports whether the watchdog can get a new list.
func (w *watchdog) isListening() bool { return w != nil && w.pipe != nil && !w.hasExited.Load() }

// checkLifetime returns an error if a watchdog that has stopped listening is too young to be replaced at once.
func (w *watchdog) checkLifetime() error {
	if w != nil && time.Since(w.startedAt) < retryPause {
		return errors.New("the failover watchdog has ended right after its start")
	}
	return nil
}

// send replaces the list. It kills a watchdog that does not accept the list.
func (w *watchdog) send(list []fence.Failover) error {
	_ = w.pipe.SetWriteDeadline(time.Now().Add(responseTimeout)) // A pipe supports deadlines.
	if err := fence.WriteFailovers(w.pipe, list); err != nil {
		w.kill()
		return fmt.Errorf("write to the failover watchdog: %w", err)
	}
	return nil
}

func (w *watchdog) kill() {
	if w != nil {
		_ = w.child.Kill(syscall.SIGKILL, false) // An error means that the watchdog has already exited.
		w.closePipe()
	}
}

// release leaves the watchdog to the next binary. It returns the zero value if there is no such process.
func (w *watchdog) release() (p leftover.Process) {
	if w == nil {
		return p
	}
	w.closePipe()
	if !w.hasExited.Load() {
		p, _, _ = leftover.Lookup(w.child.PID()) // The next binary checks whether the process is alive.
	}
	return p
}

func (w *watchdog) closePipe() {
	if w.pipe != nil {
		w.pipe.Close()
		w.pipe = nil
	}
}
