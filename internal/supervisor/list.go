package supervisor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/intent"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/child"
)

// listTimeout is the time that starting or stopping a list of processes may take in addition to the configured
// time of its slowest process.
const listTimeout = time.Minute

// StopTime returns how long the slowest of these processes may take to stop.
func StopTime(list []Process) (longest time.Duration) {
	for _, p := range list {
		longest = max(longest, p.Spec.StopTimeout())
	}
	return longest
}

// StartList starts the processes in the given order and waits until each is RUNNING or has failed once. It also
// waits for processes that were already starting. The error names the processes that failed. For a job,
// StartList only resumes the schedule, unless cmd is by name.
func (s *Supervisor) StartList(ctx context.Context, cmd intent.Command, list []Process) error {
	cmd.FailsIfUnsaved = true
	longest := time.Duration(0)
	for _, p := range list {
		longest = max(longest, p.Spec.StartTimeout())
	}
	ctx, cancel := context.WithTimeout(ctx, longest+listTimeout)
	defer cancel()
	onAnyNode, cmd := cmd, cmd.ForHeldReplicas()
	var failed []error
	var begun []*proc
	var watches []*child.Watch
	for _, p := range list {
		m, err := s.current.Load().find(p.Spec.Namespec())
		if err != nil {
			failed = append(failed, err)
			continue
		}
		if m.spec.RunsOnSchedule() && cmd.Via != intent.ByName {
			_, err := s.ResumeJob(ctx, cmd, m.namespec())
			failed = append(failed, err)
			continue
		}
		if m.spec.RunsOnSchedule() && m.isReplica() { // The run may begin on another node, where no watch sees it.
			if err := s.StartProcess(ctx, onAnyNode, m.namespec(), true); !errors.Is(err, process.ErrAlreadyStarted) {
				failed = append(failed, err)
			}
			continue
		}
		watch := m.Watch()
		err = s.StartProcess(ctx, cmd, m.namespec(), false)
		switch already := errors.Is(err, process.ErrAlreadyStarted); {
		case already && watch.Info().State == process.Running:
		case already, err == nil:
			begun = append(begun, m)
			watches = append(watches, watch)
		default:
			failed = append(failed, err)
		}
	}
	for i, m := range begun {
		info, err := s.awaitStart(ctx, m, watches[i])
		switch {
		case err != nil:
			failed = append(failed, fmt.Errorf("wait for %s: %w", m.namespec(), err))
		case info.State != process.Running:
			failed = append(failed, fmt.Errorf("start %s: %s", m.namespec(), describeStartFailure(info)))
		}
	}
	return errors.Join(failed...)
}

// describeStartFailure returns a message that explains why a process did not reach RUNNING.
func describeStartFailure(i process.Info) string {
	if i.Culprit != "" {
		return (&DependencyError{Missing: i.Waiting, Names: i.Awaited, BlockedBy: i.Culprit}).Error()
	}
	return strings.TrimSuffix(cmp.Or(i.SpawnErr, "it is "+i.State.String())+", "+i.How, ", ")
}

// StopList stops the processes in reverse order, but dependents first. It waits until all have stopped, including those
// that were already stopping.
func (s *Supervisor) StopList(ctx context.Context, cmd intent.Command, list []Process) error {
	cmd.FailsIfUnsaved = true
	var procs []*proc
	for _, p := range list {
		// A process that has been removed in the meantime is skipped.
		if m, err := s.current.Load().find(p.Spec.Namespec()); err == nil {
			procs = append(procs, m)
		}
	}
	ctx, cancel := context.WithTimeout(ctx, StopTime(list)+listTimeout)
	defer cancel()
	cmd = stampStop(cmd)
	stop := s.stopUnnamed
	if cmd.Via == intent.ByName {
		stop = s.stop
	}
	reportStops := s.reserveForStop(ctx, cmd, procs)
	err := s.stopList(ctx, procs, s.withDesiredState(cmd, false, stop))
	for _, failed := range reportStops() {
		err = errors.Join(err, fmt.Errorf("stop %s:%s: %w", failed.Group, failed.Name, failed.Err))
	}
	return err
}

// ExpectStarts sets whether the processes show as restarting while they are STOPPING or STOPPED, also on other nodes.
func (s *Supervisor) ExpectStarts(list []Process, on bool) {
	for _, p := range list {
		if m, err := s.current.Load().find(p.Spec.Namespec()); err == nil {
			m.ExpectStart(on)
		}
	}
}

// StopForHost stops all processes before the host shuts down, in reverse start order and one priority level at
// a time. The stops are not recorded as desired state, because no user asked for the processes to stay stopped.
func (s *Supervisor) StopForHost(ctx context.Context) error {
	return forEachPriority(s.current.Load().byPriority(), func(level []*group) error {
		procs := s.withDependents(procsByPriority(level))
		ctx, cancel := context.WithTimeout(ctx, StopTime(processes(procs))+listTimeout)
		defer cancel()
		return s.stopList(ctx, procs, forCommand(intent.Command{}, s.stop))
	})
}

func (s *Supervisor) stopList(ctx context.Context, list []*proc, stop operation) error {
	reversed := slices.Clone(list)
	slices.Reverse(reversed)
	for _, m := range s.dependentsFirst(reversed) {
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
