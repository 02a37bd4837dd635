package child

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/supvisors/supvisors/internal/supervisor/leftover"
	"github.com/supvisors/supvisors/internal/supervisor/pause"
)

// ErrPauseTooLong means that an app has resumed because its pause had reached the limit.
var ErrPauseTooLong = errors.New("the pause of the app has reached its limit")

// guardPauseArgument makes ExecShim call guardPause.
const guardPauseArgument = "guard-pause"

// Pause halts all processes of the app, and delays new ones, until resume is called, ctx ends or the limit has passed.
// resume returns an error unless the app was halted all the time. It may be called more than once.
func (p *AppProcesses) Pause(ctx context.Context, limit time.Duration) (pids []int, resume func() error, err error) {
	err = p.outsidePause(ctx, func() { p.resumed, p.pausedAt = make(chan struct{}), time.Now() })
	if err != nil {
		return nil, nil, err
	}
	deadline, tooLong := time.Now().Add(limit), fmt.Errorf("%w of %g s", ErrPauseTooLong, limit.Seconds())
	ctx, cancel := context.WithDeadlineCause(ctx, deadline, tooLong)
	input, dismiss, err := p.system.startPauseGuard(ctx, limit)
	if err != nil {
		defer cancel()
		p.endPause()
		return nil, nil, cmp.Or(context.Cause(ctx), fmt.Errorf("start the guard of the pause: %w", err))
	}
	context.AfterFunc(ctx, func() { _ = input.SetWriteDeadline(time.Now()) }) // The guard may hang.
	halted := &pause.Pause{Guard: input}
	resume = sync.OnceValue(func() error {
		defer p.endPause()
		defer cancel()
		defer dismiss()
		err := cmp.Or(context.Cause(ctx), halted.Resume())
		// If the daemon has stalled, the guard may have acted before the timer of ctx.
		if !time.Now().Before(deadline) {
			return tooLong
		}
		return err
	})
	pids, err = p.halt(ctx, halted)
	if err != nil {
		if cause := resume(); cause != nil && !errors.Is(err, cause) {
			err = cause
		}
		return nil, nil, err
	}
	context.AfterFunc(ctx, func() { _ = resume() }) // The caller gets the same result.
	return pids, resume, nil
}

func (p *AppProcesses) halt(ctx context.Context, halted *pause.Pause) (pids []int, err error) {
	trees, isSpawning := p.list()
	for isSpawning && ctx.Err() == nil {
		time.Sleep(time.Millisecond)
		trees, isSpawning = p.list()
	}
	var cgroups []string
	for _, t := range trees {
		if t.cgroup != "" && !slices.Contains(cgroups, t.cgroup) {
			cgroups = append(cgroups, t.cgroup)
		}
	}
	return halted.Halt(ctx, cgroups, func() []leftover.Process { return p.find(trees) })
}

// outsidePause waits until the app is not paused, and calls f with mu held.
func (p *AppProcesses) outsidePause(ctx context.Context, f func()) error {
	for {
		p.mu.Lock()
		resumed := p.resumed
		if resumed == nil {
			f()
			p.mu.Unlock()
			return nil
		}
		p.mu.Unlock()
		select {
		case <-resumed:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

func (p *AppProcesses) endPause() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.pausedFor += time.Since(p.pausedAt)
	close(p.resumed)
	p.resumed = nil
}

func (p *AppProcesses) isPaused() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.resumed != nil
}

// now reads a clock that stands still while the app is paused. p may be nil.
func (p *AppProcesses) now() time.Time {
	if p == nil {
		return time.Now()
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.resumed != nil {
		return p.pausedAt.Add(-p.pausedFor)
	}
	return time.Now().Add(-p.pausedFor)
}

// startPauseGuard starts a child that runs guardPause, and returns its input.
func (s *System) startPauseGuard(ctx context.Context, limit time.Duration) (_ *os.File, dismiss func(), _ error) {
	read, write, err := os.Pipe()
	if err != nil {
		return nil, nil, err
	}
	defer read.Close()
	guard, err := s.Spawn(ctx, Command{
		Path:    Self(),
		Args:    []string{"supvisors", ShimCommand, guardPauseArgument, limit.String()},
		Env:     []string{"GOMAXPROCS=1"},
		Dir:     "/",
		UID:     -1,
		Umask:   -1,
		Stdin:   read,
		Discard: [3]bool{true, true, true},
	}, exitSink(func(syscall.WaitStatus) {}))
	if err != nil {
		write.Close()
		return nil, nil, err
	}
	return write, func() {
		// The guard is killed first. At EOF it would resume the processes, which could disturb the next pause.
		_ = guard.Kill(syscall.SIGKILL, false)
		write.Close()
	}, nil
}

// guardPause runs in the child that startPauseGuard starts.
func guardPause(limit string) {
	// These signals are meant for the daemon.
	signal.Ignore(syscall.SIGTERM, syscall.SIGINT, syscall.SIGHUP, syscall.SIGUSR1, syscall.SIGUSR2, syscall.SIGTSTP)
	duration, _ := time.ParseDuration(limit) // The daemon has formatted it.
	pause.Guard(os.Stdin, duration)
	os.Exit(0)
}
