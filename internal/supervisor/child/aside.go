package child

import (
	"context"
	"sync"
	"syscall"

	"github.com/supvisors/supvisors/internal/process"
)

// Answers waits until the actor has done all that came before. It fails only if ctx ends: the actor may hang on a file.
func (a *Actor) Answers(ctx context.Context) error { return a.ask(ctx, func() error { return nil }) }

// StopAside stops the child of an actor that does not answer: a signal needs no file. It returns when the child has ended. It fails only if ctx ends.
func (a *Actor) StopAside(ctx context.Context) error {
	var stops sync.WaitGroup
	if runs := a.parallel.living.Load(); runs != nil {
		for _, run := range *runs {
			stops.Go(func() { _ = run.stopAside(ctx, a.cfg.Spec) }) // The error is that of ctx.
		}
	}
	defer stops.Wait()
	if s := a.living.Load(); s != nil {
		return s.stopAside(ctx, a.cfg.Spec)
	}
	return nil
}

func (s *session) stopAside(ctx context.Context, spec *process.Spec) error {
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
