package child

import (
	"context"
	"syscall"

	"github.com/supvisors/supvisors/internal/process"
)

// Answers waits until the actor has done all that came before. It fails only if ctx ends: the actor may hang on a log whose disk stands still.
func (a *Actor) Answers(ctx context.Context) error { return a.ask(ctx, func() error { return nil }) }

// StopAside stops the child of an actor that does not answer: a signal needs no file. It returns when the child has ended. It fails only if ctx ends.
func (a *Actor) StopAside(ctx context.Context) error {
	s, spec := a.living.Load(), a.cfg.Spec
	if s == nil {
		return nil
	}
	signal := func(sig syscall.Signal, group bool) { _ = s.child.Kill(sig, group) } // an error means that it has just ended
	signal(spec.StopSignal, spec.StopAsGroup)
	s.wake(spec.StopAsGroup)
	patience, cancel := context.WithTimeout(ctx, process.Seconds(spec.StopWaitSecs))
	defer cancel()
	select {
	case <-s.exited:
		return nil
	case <-patience.Done():
	}
	signal(syscall.SIGKILL, spec.KillAsGroup)
	select {
	case <-s.exited:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
