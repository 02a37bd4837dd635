package process

import (
	"log/slog"
	"time"
)

// EndedUnwatched reports to a new machine that the child of a killed daemon has exited, and that its post_stop
// hook has not run.
type EndedUnwatched struct{}

func (EndedUnwatched) kind() kind { return onSetting }

// catchUpPostStop runs the post_stop hook that the previous daemon missed because it was killed.
func (s *step) catchUpPostStop() {
	if s.spec.Hooks[PostStop] == "" || s.m.PID != 0 || s.m.RunningHooks[PostStop] {
		return
	}
	s.log(slog.LevelInfo, "running post_stop of '%s', which ended after the last daemon was killed", s.spec.Name)
	s.postStop(ChildExited{Status: Unwatched}, false)
}

// PreStopTimeWithin returns how long pre_stop may take if the whole stop has only that much time. The stop signal keeps
// stopwaitsecs, or half of the time if that is less.
func (s *Spec) PreStopTimeWithin(total time.Duration) time.Duration {
	return total - min(Seconds(s.StopWaitSecs), total/2)
}
