package process

import (
	"fmt"
	"log/slog"
	"time"
)

// step holds the context of one call of Machine.Step and collects its effects.
type step struct {
	*Machine
	now     time.Time
	cause   Cause // cause is recorded with the state changes of this step. It may be zero.
	effects []Effect
	// clockJump is how far the wall clock has jumped, if that is the event of this step.
	clockJump time.Duration
}

func (s *step) emit(e Effect) { s.effects = append(s.effects, e) }

func (s *step) log(level slog.Level, format string, args ...any) {
	s.emit(Log{Level: level, Text: fmt.Sprintf(format, args...)})
}

// setSpawnErr records why a start or a run has failed.
func (s *step) setSpawnErr(kind SpawnErrKind, text string) {
	s.m.SpawnErr = text
	s.m.SpawnErrKind = kind
	if text == "" {
		s.m.SpawnErrKind = ""
	}
}

// setMissing records what a start waits for. An empty text means that it waits for nothing.
func (s *step) setMissing(kind WaitKind, text string, names NameList) {
	s.m.Missing = text
	s.m.MissingKind = kind
	s.m.MissingNames = names
	if text == "" {
		s.m.MissingKind = ""
	}
}

// changeState enters a state and announces the transition. pid is the affected child, or 0.
func (s *step) changeState(to State, pid int) {
	from := s.m.State
	// While a start or stop is in progress, an event without a cause keeps the cause of the original request.
	if s.cause != (Cause{}) || from == Running || from.IsStopped() {
		s.m.Cause = s.cause
	}
	s.m.State = to
	s.m.AwaitsPage = false
	s.m.IsStoppedAfterFailure = false
	if to != Running {
		s.m.Gate = Gate{}
	}
	if to == Running || to == Stopped {
		s.m.FatalRetries = 0
	}
	s.m.Unhealthy = [signCount]Unhealthy{}
	s.m.Extended = time.Time{}
	if to.IsStopped() && s.plan != nil {
		s.m.LastRun = Run{
			End:    s.now.Round(0),
			Took:   max(0, s.m.Stop.Sub(s.m.Start)),
			Failed: to != Exited || !s.m.Expected,
		}
		s.recordRunEnd(s.Info())
	}
	s.releaseUnused(from != Unknown && s.spec.Restarts(s.m.ExitStatus))
	s.emit(Changed{Change: Change{From: from, Info: s.Info(), Tries: s.m.Backoff, PID: pid}})
}

// isDue reports whether t is set and not in the future.
func (s *step) isDue(t time.Time) bool { return !t.IsZero() && !s.now.Before(t) }
