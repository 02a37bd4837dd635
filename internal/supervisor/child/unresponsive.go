package child

import (
	"context"
	"sync"
	"syscall"

	"github.com/supvisors/supvisors/internal/process"
)

// Ping waits until the actor has run all earlier jobs. It fails if ctx ends first, which can happen when the
// actor is blocked on file I/O, or if the actor is closed.
func (a *Actor) Ping(ctx context.Context) error { return a.call(ctx, func() error { return nil }) }

// StopDirectly stops the child of an unresponsive actor by signalling it without going through the mailbox. It
// returns when the child has exited, and fails only if ctx ends first.
func (a *Actor) StopDirectly(ctx context.Context) error {
	var stops sync.WaitGroup
	if runs := a.parallel.snapshot.Load(); runs != nil {
		for _, run := range *runs {
			stops.Go(func() { _ = run.stopDirectly(ctx, a.Spec()) }) // The only possible error is ctx.Err().
		}
	}
	defer stops.Wait()
	if s := a.sharedSession.Load(); s != nil {
		return s.stopDirectly(ctx, a.Spec())
	}
	return nil
}

func (s *session) stopDirectly(ctx context.Context, spec *process.Spec) error {
	// An error from Kill means that the child has just exited.
	signal := func(sig syscall.Signal, group bool) { _ = s.child.Kill(sig, group) }
	signal(spec.StopSignal, spec.StopAsGroup)
	s.continueSuspended(spec.StopAsGroup)
	stopCtx, cancel := context.WithTimeout(ctx, process.Seconds(spec.StopWaitSecs))
	defer cancel()
	select {
	case <-s.exited:
		return s.stopTreeDirectly(ctx, stopCtx, spec)
	case <-stopCtx.Done():
	}
	signal(syscall.SIGKILL, spec.KillAsGroup)
	select {
	case <-s.exited:
		return s.stopTreeDirectly(ctx, stopCtx, spec)
	case <-ctx.Done():
		return ctx.Err()
	}
}

// stopTreeDirectly stops the descendants of an exited child, and kills them when grace ends.
func (s *session) stopTreeDirectly(ctx, grace context.Context, spec *process.Spec) error {
	c, isReal := s.child.(*osChild)
	if !isReal || spec.TreeRule() < process.TreeEndsInStop {
		return nil
	}
	stop := &treeStop{
		plan: process.TreeStop{Signal: spec.StopSignal, SkipsGroup: spec.StopAsGroup},
		tree: c.newRunTree(spec, c.pid, nil),
	}
	stop.start(func() {})
	context.AfterFunc(grace, stop.kill)
	select {
	case <-stop.done:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
