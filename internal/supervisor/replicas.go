package supervisor

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/intent"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/child"
	"github.com/supvisors/supvisors/internal/supervisor/event"
)

// This file carries out the Master's orders for replicas. An active group has the templates of its replicated
// programs, but only the replicas that the Master has assigned to this node. These are the held replicas.

// AddReplica creates a replica of a program in the state STOPPED. port is 0 unless the program has port=auto. If the
// node already holds the replica, AddReplica only cancels its pending removal.
func (s *Supervisor) AddReplica(ctx context.Context, program process.Namespec, index, port int) error {
	if err := s.addReplica(ctx, program, index, port); err != nil {
		return fmt.Errorf("add replica %d of %s: %w", index, program, err)
	}
	return nil
}

func (s *Supervisor) addReplica(ctx context.Context, program process.Namespec, index, port int) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	set := s.current.Load()
	template := set.template(program)
	switch {
	case s.State() != Running || s.ended:
		return ErrShuttingDown
	case template == nil:
		return ErrBadName
	case template.HasAutoPort != (port != 0):
		return errors.New("the port option of the program on this node differs from that of the Master")
	case s.isDroppingReplicas(program.Group, template):
		return errors.New("an update is removing the replicas of the program from this node")
	}
	spec, err := template.Spec(index, port)
	if err != nil {
		return err
	}
	if m, err := set.find(spec.Namespec()); err == nil {
		if !m.isReplica() || m.spec.Program != spec.Program {
			return fmt.Errorf("a process of the program %s already has the name %s", m.spec.Program, spec.Name)
		}
		if m.isRetired.Load() {
			return errors.New("a run of an earlier version has not ended")
		}
		m.isLeaving.Store(false)
		s.cancelRemoval(m)
		return nil
	}
	g := set.named(program.Group)
	m, err := s.newProc(g, spec, nil)
	if err != nil {
		return err
	}
	// A stopped replica meets no dependency, so the other processes need not check theirs again.
	s.storeGroups(set.replacing(g.withProc(m)))
	s.sockets.openAll(s.deps.Log.Logger)
	s.publish(event.ProcessAdded{Info: m.Info(), Spec: m.spec, By: caller.From(ctx)})
	return nil
}

// StartReplica starts a held replica without waiting for it. As with autostart, a failure shows in the state of the
// process. For a job, StartReplica only begins the schedule. A replica that is being replaced starts afterwards.
func (s *Supervisor) StartReplica(ctx context.Context, name process.Namespec) error {
	m, err := s.findReplica(name)
	switch {
	case err != nil:
		return err
	case s.State() != Running:
		err = ErrShuttingDown
	case m.isLeaving.Load():
		err = errors.New("it is being removed from this node")
	case m.Info().Disabled:
		err = process.ErrDisabled
	default:
		m.stopRequested.Store(false)
		if s.endsStopOfAll(m) {
			s.noteStart(ctx, intent.Command{IsFromCluster: true})
		}
		if !s.offers.postponeStart(m) {
			err = s.startHeld(ctx, name, isDown)
		}
	}
	if err != nil {
		return fmt.Errorf("start %s: %w", name, err)
	}
	return nil
}

// startHeld starts a replica that should run, if isDue accepts its state. For a job, it begins the schedule.
func (s *Supervisor) startHeld(ctx context.Context, name process.Namespec, isDue func(process.Info) bool) error {
	m, err := s.findReplica(name)
	if err != nil {
		return err
	}
	// If Start has not run yet, it will start the replica.
	if m.stopRequested.Load() || !s.started.Load() || s.State() != Running {
		return nil
	}
	ctx = context.WithoutCancel(ctx)
	if orphan := s.findLiveOrphan(m.spec); orphan != nil && m.PID() == 0 {
		s.startAfterOrphan(ctx, m, orphan)
		return nil
	}
	defer m.pendingStart.Store(nil)
	if isJob(m.spec) {
		due, _ := s.storedNextRun(m)
		return m.ScheduleIf(ctx, due, func(info process.Info) bool {
			return !m.stopRequested.Load() && info.NextRun.IsZero()
		})
	}
	if isDue(m.Info()) {
		s.startDependencies(ctx, m)
	}
	return m.StartIf(ctx, func(info process.Info) bool { return !m.stopRequested.Load() && isDue(info) })
}

// StopReplica stops a held replica without waiting for it. It also cancels retries, a restart in place and the
// schedule of a job. It is no error if the replica does not run.
func (s *Supervisor) StopReplica(ctx context.Context, name process.Namespec) error {
	m, err := s.findReplica(name)
	if err != nil {
		return err
	}
	m.stopRequested.Store(true)
	// After a stop by the cluster or by a restart, the replica could run again. This one counts as a user's stop.
	stop := forCommand(intent.Command{}, s.stop)
	// applyToOne looks the name up again, because an update may have started a successor before the request was set.
	err = s.applyToOne(context.WithoutCancel(ctx), "stop", name, stop, false)
	if errors.Is(err, process.ErrNotRunning) || errors.Is(err, child.ErrClosed) {
		return nil
	}
	return err
}

// RemoveReplica stops a replica and removes it from this node once it has stopped. It does not wait for that. It is
// no error if the node does not hold the replica. The job of an app is not stopped, but finishes its run.
func (s *Supervisor) RemoveReplica(ctx context.Context, name process.Namespec) error {
	if m, err := s.findReplica(name); err == nil && !m.spec.IsAppJob() {
		if err := s.StopReplica(ctx, name); err != nil && !errors.Is(err, ErrBadName) {
			return err
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	m, err := s.findReplica(name)
	if err != nil || m.obsolete {
		return nil
	}
	m.obsolete = true
	m.isLeaving.Store(true)
	m.HoldSoon(true)
	if s.work.Err() == nil { // Otherwise the daemon ends, or the next binary completes the removal.
		s.background.Go(func() { s.removeStopped(m) })
	}
	return nil
}

// CheckReplica runs the health check of a held replica once, and returns its failure.
func (s *Supervisor) CheckReplica(ctx context.Context, name process.Namespec) error {
	m, err := s.findReplica(name)
	if err != nil {
		return err
	}
	return m.CheckOnce(ctx)
}

// findReplica returns the held replica of that name, or ErrBadName.
func (s *Supervisor) findReplica(name process.Namespec) (*proc, error) {
	m, err := s.current.Load().find(name)
	if err == nil && !m.isReplica() {
		return nil, fmt.Errorf("replica %s: %w", name, ErrBadName)
	}
	return m, err
}

func isReplica(spec *process.Spec) bool { return spec.Replica != nil }

func (m *proc) isReplica() bool { return isReplica(m.spec) }

// isStoppedReplica reports whether m is a replica that must not run: it was stopped on request or never started.
func (m *proc) isStoppedReplica() bool { return m.isReplica() && m.stopRequested.Load() }

// programName returns the group and the program of the process.
func (m *proc) programName() process.Namespec {
	return process.Namespec{Group: m.spec.Group, Process: m.spec.Program}
}

// template returns the active template of a program, or nil if the program has no replicas.
func (gs *groupSet) template(program process.Namespec) *config.ReplicaTemplate {
	if g := gs.named(program.Group); g != nil {
		return findTemplate(g.config.Replicated, program.Process)
	}
	return nil
}

// isReplicaName reports whether a replica of an active program would have that name.
func (gs *groupSet) isReplicaName(name process.Namespec) bool {
	g := gs.named(name.Group)
	return g != nil && g.config.Template(name.Process) != nil
}

// findTemplate returns the template of a program, or nil.
func findTemplate(templates []*config.ReplicaTemplate, program string) *config.ReplicaTemplate {
	i := slices.IndexFunc(templates, func(t *config.ReplicaTemplate) bool { return t.Program == program })
	if i < 0 {
		return nil
	}
	return templates[i]
}
