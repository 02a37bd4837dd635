package supervisor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/child"
)

// listPatience is what the starts or stops of a list may take beside the time that its slowest program asks for.
const listPatience = time.Minute

// StopTime returns how long the slowest of these processes may take to stop.
func StopTime(list []Process) (longest time.Duration) {
	for _, p := range list {
		longest = max(longest, p.Spec.StopTime())
	}
	return longest
}

// StartList starts processes in this order and waits until each is RUNNING or has failed once, those too that others have begun to start. The error names
// those that failed. Of a job, it only resumes the schedule, unless ctx comes from NamingJobs.
func (s *Supervisor) StartList(ctx context.Context, list []Process) error {
	longest := time.Duration(0)
	for _, p := range list {
		longest = max(longest, p.Spec.StartTime())
	}
	ctx, cancel := context.WithTimeout(ctx, longest+listPatience)
	defer cancel()
	var failed []error
	var begun []*managed
	var steps []*child.Watch
	for _, p := range list {
		m, err := s.current.Load().find(p.Spec.Namespec())
		if err != nil {
			failed = append(failed, err)
			continue
		}
		if m.spec.RunsOnSchedule() && !namesJobs(ctx) {
			_, err := s.ResumeJob(ctx, m.namespec())
			failed = append(failed, err)
			continue
		}
		watch := m.Watch()
		err = s.StartProcess(ctx, m.namespec(), false)
		switch already := errors.Is(err, process.ErrAlreadyStarted); {
		case already && watch.Info().State == process.Running:
		case already, err == nil:
			begun = append(begun, m)
			steps = append(steps, watch)
		default:
			failed = append(failed, err)
		}
	}
	for i, m := range begun {
		info, err := s.awaitStart(ctx, m, steps[i])
		switch {
		case err != nil:
			failed = append(failed, fmt.Errorf("wait for %s: %w", m.namespec(), err))
		case info.State != process.Running:
			failed = append(failed, fmt.Errorf("start %s: %s", m.namespec(), notStarted(info)))
		}
	}
	return errors.Join(failed...)
}

// notStarted returns why a start came to nothing.
func notStarted(i process.Info) string {
	if i.Culprit != "" {
		return (&WaitsError{Missing: i.Waiting, Names: i.Awaited, Culprit: i.Culprit}).Error()
	}
	return strings.TrimSuffix(cmp.Or(i.SpawnErr, "it is "+i.State.String())+", "+i.How, ", ")
}

// StopList stops processes, the first at last, and waits until all of them have stopped, also those that were about to.
func (s *Supervisor) StopList(ctx context.Context, list []Process) error {
	var procs []*managed
	for _, p := range list {
		if m, err := s.current.Load().find(p.Spec.Namespec()); err == nil { // else it was removed meanwhile
			procs = append(procs, m)
		}
	}
	ctx, cancel := context.WithTimeout(ctx, StopTime(list)+listPatience)
	defer cancel()
	stop := s.stopUnnamed
	if namesJobs(ctx) {
		stop = s.stop
	}
	return stopList(ctx, procs, s.wishing(false, stop))
}

// StopForHost stops all processes in the reverse order of their start, those of one priority together, as the host is about to end. No user has asked for
// them to stay stopped.
func (s *Supervisor) StopForHost(ctx context.Context) error {
	return byLevel(s.current.Load().byPriority(), func(level []*group) error {
		procs := inOrder(level)
		ctx, cancel := context.WithTimeout(ctx, StopTime(processes(procs))+listPatience)
		defer cancel()
		return stopList(ctx, procs, s.stop)
	})
}

func stopList(ctx context.Context, list []*managed, stop operation) error {
	for _, m := range slices.Backward(list) {
		_, err := stop.begin(ctx, m)
		if state := m.Info().State; err != nil && !state.IsStopped() && state != process.Stopping &&
			!errors.Is(err, child.ErrClosed) {
			return fmt.Errorf("stop %s: %w", m.namespec(), err)
		}
	}
	for _, m := range list {
		if _, err := m.Wait(ctx, func(i process.Info) bool { return i.State.IsStopped() }); err != nil &&
			!errors.Is(err, child.ErrClosed) {
			return fmt.Errorf("wait for %s: %w", m.namespec(), err)
		}
	}
	return nil
}
