package supervisor

import (
	"context"
	"fmt"
	"time"

	"github.com/supvisors/supvisors/internal/intent"
	"github.com/supvisors/supvisors/internal/process"
)

// A job runs at once only if a request names it. A request for all processes, a group or a pattern only resumes its
// schedule.

// ResumeJob resumes the schedule of a job without running it, and returns the job as it is then.
func (s *Supervisor) ResumeJob(ctx context.Context, cmd intent.Command, ns process.Namespec) (process.Info, error) {
	if m, err := s.findReplica(ns); err == nil && isJob(m.spec) && s.isForScheduler(cmd, ns, true) {
		if err := s.requestSchedule(ctx, cmd, ns); err != nil {
			return m.Info(), fmt.Errorf("resume %s: %w", ns, err)
		}
		return m.Info(), nil
	}
	var info process.Info
	err := s.applyToOne(ctx, "resume", ns, func(ctx context.Context, m *proc) (waitFunc, error) {
		if !isJob(m.spec) {
			return nil, ErrNoSchedule
		}
		_, err := s.withClusterSchedule(cmd, true, s.withDesiredState(cmd, true, resumeSchedule))(ctx, m)
		info = m.Info()
		return nil, err
	}, false)
	return info, err
}

func resumeSchedule(ctx context.Context, _ intent.Command, m *proc) (waitFunc, error) {
	if m.Info().Disabled {
		return nil, process.ErrDisabled
	}
	m.pendingStart.Store(nil)
	return nil, m.Schedule(ctx, time.Time{})
}

// stopUnnamed stops a process for a request that does not name it. If a start is to follow, a job gets its schedule
// back at once. Otherwise an upgrade between the two steps would run the job.
func (s *Supervisor) stopUnnamed(ctx context.Context, cmd intent.Command, m *proc) (waitFunc, error) {
	finish, err := s.stop(ctx, cmd, m)
	if cmd.Restart != nil && m.spec.RunsOnSchedule() && !m.isStoppedReplica() {
		_, _ = resumeSchedule(ctx, cmd, m) // The start that follows reports a failure.
	}
	return finish, err
}
