package supervisor

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/supvisors/supvisors/internal/lib/wakeup"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/child"
	"github.com/supvisors/supvisors/internal/supervisor/leftover"
)

const (
	// MaxPause is the longest time for which PauseApp halts an app.
	MaxPause = 10 * time.Second
	// appPollPeriod is the interval at which AwaitAppGone looks for processes, not all of which report their exit.
	appPollPeriod = 20 * time.Millisecond
	// strayGrace is the time between SIGTERM and SIGKILL for a process of an app that nothing supervises.
	strayGrace = 5 * time.Second
)

// PauseApp halts all processes of an app on this node with their descendants, and returns their pids. New processes
// wait. The app continues when resume is called, when ctx or the daemon ends, and after MaxPause at the latest. resume
// returns an error unless the app was halted all the time. It may be called more than once.
func (s *Supervisor) PauseApp(ctx context.Context, app string) (pids []int, resume func() error, err error) {
	system, isReal := s.deps.Spawner.(*child.System)
	if !isReal {
		return nil, nil, errors.ErrUnsupported
	}
	ctx, cancel := context.WithCancelCause(ctx)
	stop := context.AfterFunc(s.work, func() { cancel(errors.New("the daemon is stopping or being upgraded")) })
	context.AfterFunc(ctx, func() { stop() })
	pids, resumeApp, err := system.App(app).Pause(ctx, MaxPause)
	if err != nil {
		cancel(nil)
		return nil, nil, fmt.Errorf("pause %s: %w", app, err)
	}
	return pids, func() error {
		defer cancel(nil)
		return resumeApp()
	}, nil
}

// HasAppProcesses reports whether any process of an app runs on this node, apart from its event listeners.
func (s *Supervisor) HasAppProcesses(app string) bool {
	return s.supervisesApp(app) || len(s.findAppProcesses(app)) > 0
}

// ListProgramPIDs returns the processes of an app's programs on this node, with their descendants. It omits one-off
// commands. A PID may appear twice.
func (s *Supervisor) ListProgramPIDs(app string) (pids []int) {
	for _, m := range s.procsOfApp(app) {
		if pid := m.Info().PID; pid != 0 {
			pids = append(pids, pid)
		}
	}
	if system, isReal := s.deps.Spawner.(*child.System); isReal {
		for _, p := range system.App(app).FindPrograms() {
			pids = append(pids, p.PID)
		}
	}
	return pids
}

// AwaitAppGone waits until HasAppProcesses is false. Deps.AdmitApp must refuse the app, and the scheduler and the
// run part must stop its replicas and commands. AwaitAppGone ends only the processes that those leave behind.
func (s *Supervisor) AwaitAppGone(ctx context.Context, app string) error {
	terminatedAt := map[leftover.Process]time.Time{}
	for {
		if !s.supervisesApp(app) {
			strays := s.findAppProcesses(app)
			switch {
			case s.supervisesApp(app): // A command has begun during the search.
			case len(strays) == 0:
				return nil
			default:
				endStrays(strays, terminatedAt)
			}
		}
		if !wakeup.Sleep(ctx, appPollPeriod) {
			return fmt.Errorf("wait for the processes of %s to end: %w", app, context.Cause(ctx))
		}
	}
}

func endStrays(strays []leftover.Process, terminatedAt map[leftover.Process]time.Time) {
	for _, p := range strays {
		if at, ok := terminatedAt[p]; !ok {
			terminatedAt[p] = time.Now()
			p.Signal(syscall.SIGTERM)
		} else if time.Since(at) > strayGrace {
			p.Signal(syscall.SIGKILL)
		}
	}
}

// supervisesApp reports whether a program, a hook, a command or an orphan of an app has not ended yet.
func (s *Supervisor) supervisesApp(app string) bool {
	if system, isReal := s.deps.Spawner.(*child.System); isReal && system.App(app).HasChildren() {
		return true
	}
	isActive := func(i process.Info) bool {
		return i.PID != 0 || i.PostStop || i.State == process.Starting || i.State == process.Stopping
	}
	return slices.ContainsFunc(s.procsOfApp(app), func(m *proc) bool { return isActive(m.Info()) }) ||
		slices.ContainsFunc(s.orphans, func(a *orphan) bool { return appOfOrphan(a.spec) == app && isActive(a.Info()) })
}

func (s *Supervisor) findAppProcesses(app string) []leftover.Process {
	if system, isReal := s.deps.Spawner.(*child.System); isReal {
		return system.App(app).Find()
	}
	return nil
}

// procsOfApp returns the replicas and jobs of an app.
func (s *Supervisor) procsOfApp(app string) []*proc {
	if g := s.current.Load().named(app); g != nil && g.config.App == app {
		return g.procs
	}
	return nil
}

// appOfOrphan returns the app to which an orphan belongs, if it belongs to any. A prepare command has no group, and is
// named after its section.
func appOfOrphan(spec *process.Spec) string {
	if app, ok := strings.CutPrefix(spec.Name, "app:"); ok {
		return app
	}
	return spec.Group
}

// HoldJobs lets the jobs of an app begin no run on this node until release is called, and waits for the end of their
// current runs. After an error, nothing is held.
func (s *Supervisor) HoldJobs(ctx context.Context, app string) (release func(), err error) {
	hold := &app
	jobs := func() []*proc {
		return slices.DeleteFunc(slices.Clone(s.procsOfApp(app)), func(m *proc) bool { return !m.spec.IsAppJob() })
	}
	s.jobHolds.Store(hold, app)
	release = func() {
		s.jobHolds.Delete(hold)
		for _, m := range jobs() {
			m.CheckSchedule()
		}
	}
	for _, m := range jobs() {
		m.CheckSchedule()
		// After the ping, the job has noticed the hold. Both calls fail only if it is removed, or if ctx ends.
		_ = m.Ping(ctx)
		_, _ = m.Wait(ctx, isFullyStopped)
		if ctx.Err() != nil {
			release()
			return nil, fmt.Errorf("wait for the job %s: %w", m.namespec(), context.Cause(ctx))
		}
	}
	return release, nil
}

func (s *Supervisor) areJobsHeld(app string) bool {
	for _, held := range s.jobHolds.Range {
		if held == app {
			return true
		}
	}
	return false
}
