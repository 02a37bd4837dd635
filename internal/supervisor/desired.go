package supervisor

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/intent"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/child"
)

// DesiredState records the latest requests of users. With restore_state, the daemon applies it at every start. It
// leaves out managed processes, whose desired state the cluster keeps.
type DesiredState struct {
	Processes map[string]DesiredProcess `json:"processes"` // Processes is keyed by namespec.
	Numprocs  map[string]Numprocs       `json:"numprocs"`  // Numprocs is keyed by program name.
}

// DesiredProcess records whether a user last started or stopped a process.
type DesiredProcess struct {
	Run  bool   `json:"run"`
	Args string `json:"args,omitempty"` // Args is appended to the command line.
}

// Numprocs is the number of processes that a user requested for a program. The request applies only while the
// configuration still specifies the number in Configured.
type Numprocs struct {
	Wanted     int `json:"wanted"`
	Configured int `json:"configured"`
}

// DesiredStore persists the DesiredState across daemon restarts.
type DesiredStore interface {
	Load() DesiredState
	Save(DesiredState)
}

// desiredStore holds the current DesiredState and its persistent store. mu guards current and serializes the
// saves.
type desiredStore struct {
	store   DesiredStore
	mu      lock
	current DesiredState
}

func loadDesired(memory DesiredStore) *desiredStore {
	if memory == nil {
		return nil
	}
	w := &desiredStore{store: memory, mu: newLock(), current: memory.Load()}
	if w.current.Processes == nil {
		w.current.Processes = map[string]DesiredProcess{}
	}
	if w.current.Numprocs == nil {
		w.current.Numprocs = map[string]Numprocs{}
	}
	return w
}

// updateDesired applies change to a copy of the desired state, and saves the result if it differs. It does
// nothing without restore_state.
func (s *Supervisor) updateDesired(change func(*DesiredState)) {
	w := s.desired
	if w == nil {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	next := DesiredState{Processes: maps.Clone(w.current.Processes), Numprocs: maps.Clone(w.current.Numprocs)}
	change(&next)
	if maps.Equal(next.Processes, w.current.Processes) && maps.Equal(next.Numprocs, w.current.Numprocs) {
		return
	}
	w.current = next
	w.store.Save(next)
}

// withDesiredState wraps a start or stop operation, so that an accepted request is recorded as the desired
// state of the process. It rejects a start, and either half of a restart, that a later stop has overtaken.
func (s *Supervisor) withDesiredState(cmd intent.Command, run bool, op commandOperation) operation {
	return func(ctx context.Context, m *proc) (waitFunc, error) {
		switch refusal := s.admitStart(cmd, m); {
		case refusal != nil && run:
			return nil, refusal
		case refusal != nil && cmd.IsRestart:
			return nil, errStopOvertaken
		}
		finish, err := op(ctx, cmd, m)
		// A stop may have arrived during the operation, and must then keep the last word.
		if !isRejected(err) && (s.admitStart(cmd, m) == nil || !run && !cmd.IsRestart) {
			s.recordDesiredRun(ctx, cmd, run, m)
		}
		return finish, err
	}
}

// isRejected reports whether err means that a start or stop request was not accepted. A request counts as
// accepted if the process was already in the requested state, or if only the spawn failed, which is retried.
func isRejected(err error) bool {
	if errors.Is(err, errStopOvertaken) {
		return true
	}
	var failed *child.SpawnError
	return err != nil && !errors.Is(err, process.ErrAlreadyStarted) && !errors.Is(err, process.ErrNotRunning) &&
		!errors.As(err, &failed)
}

// recordDesiredRun records whether the processes in list should run. For a request from the cluster, it clears
// their desired state instead. The scheduler stores the desired state of replicas.
func (s *Supervisor) recordDesiredRun(ctx context.Context, cmd intent.Command, run bool, list ...*proc) {
	if run && slices.ContainsFunc(list, s.endsStopOfAll) {
		s.noteStart(ctx, cmd)
	}
	for _, m := range list {
		if !run && !cmd.Stamp.IsZero() { // The stop may have had nothing to do.
			s.logStop(cmd, m)
		}
		if m.isReplica() {
			m.recordReplicaRequest(ctx, cmd, run)
		}
	}
	list = slices.DeleteFunc(slices.Clone(list), (*proc).isReplica)
	// The stop of a restart counts as "run", because a start follows, possibly after an in-place upgrade.
	run = run || cmd.Restart != nil
	for _, m := range list {
		if !run {
			m.lastStop.Store(&stopRequest{by: caller.From(ctx), via: cmd.Via, isPersisted: !cmd.IsFromCluster})
		}
		m.stopRequested.Store(!run)
	}
	s.mirrorStops(list...)
	if !run {
		s.deps.Records.AwaitWrites()
	}
	if cmd.IsFromCluster {
		s.forgetDesired(list...)
		return
	}
	s.jobs.setStopped(cmd, !run, list...)
	s.updateDesired(func(w *DesiredState) {
		for _, m := range list {
			switch isKept, _ := s.lookupClusterDesired(m.spec); {
			case isKept:
				delete(w.Processes, m.namespec().String())
			case !m.isRemoved.Load():
				w.Processes[m.namespec().String()] = DesiredProcess{Run: run, Args: m.Info().ExtraArgs}
			}
		}
	})
	isManaged := func(m *proc) bool {
		isKept, _ := s.lookupClusterDesired(m.spec)
		return isKept
	}
	if (!run || s.desired != nil) && slices.ContainsFunc(list, isManaged) {
		s.deps.Remote.AwaitDesiredState(ctx)
	}
}

// lookupClusterDesired is like RemoteStates.DesiredState for any process.
func (s *Supervisor) lookupClusterDesired(spec *process.Spec) (isKept, isStopped bool) {
	if s.deps.Remote == nil || isJob(spec) || isReplica(spec) {
		return false, false
	}
	return s.deps.Remote.DesiredState(spec.Namespec())
}

// RecordedStarts returns the extra arguments of the processes whose start is recorded for restore_state. The cluster
// imports these starts, which may date from before the cluster kept the desired state of those processes.
func (s *Supervisor) RecordedStarts() map[process.Namespec]string {
	w := s.desired
	if w == nil {
		return nil
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	starts := map[process.Namespec]string{}
	for name, desired := range w.current.Processes {
		if desired.Run {
			starts[process.ParseNamespec(name)] = desired.Args
		}
	}
	return starts
}

// recordDesiredNumprocs records the requested number of processes of a program. before is the configuration
// from before the request.
func (s *Supervisor) recordDesiredNumprocs(program string, n int, before *config.Config) {
	s.updateDesired(func(w *DesiredState) {
		desired, known := w.Numprocs[program]
		if !known {
			desired.Configured = countProcesses(before, program)
		}
		desired.Wanted = n
		w.Numprocs[program] = desired
	})
}

// markRemoved deletes the desired state of processes that are being removed. It also keeps requests that are
// still in progress from affecting new processes with the same names.
func (s *Supervisor) markRemoved(list ...*proc) {
	for _, m := range list {
		m.isRemoved.Store(true)
	}
	s.mirrorStops(list...)
	s.forgetDesired(list...)
}

// forgetDesired deletes the desired state of the processes in list, so that the configuration decides again
// whether they run.
func (s *Supervisor) forgetDesired(list ...*proc) {
	s.jobs.clearStops(list...)
	s.updateDesired(func(w *DesiredState) {
		for _, m := range list {
			delete(w.Processes, m.namespec().String())
		}
	})
}

// forgetNumprocs deletes the requested process count of each program that is not active any more, or to which
// an update has just given a different count. now holds the specs of the updated group.
func (s *Supervisor) forgetNumprocs(now []*process.Spec) {
	s.updateDesired(func(w *DesiredState) {
		if len(w.Numprocs) == 0 {
			return
		}
		active, number := s.Programs(), map[string]int{}
		for _, spec := range now {
			number[spec.QualifiedProgram()]++
		}
		maps.DeleteFunc(w.Numprocs, func(program string, desired Numprocs) bool {
			n, given := number[program]
			return given && n != desired.Wanted || !given && !slices.Contains(active, program)
		})
	})
}

// forgetRemoved deletes the desired state and job state of processes that are not configured any more, so that
// a future process with the same name does not inherit them.
func (s *Supervisor) forgetRemoved() {
	active := s.current.Load()
	gone := func(name string) bool {
		_, err := active.find(process.ParseNamespec(name))
		return err != nil
	}
	// A replicated job needs its next run for catch_up when the Master assigns it to this node again.
	isGoneForGood := func(name string) bool { return gone(name) && !active.isReplicaName(process.ParseNamespec(name)) }
	s.jobs.drop(isGoneForGood)
	s.updateDesired(func(w *DesiredState) {
		maps.DeleteFunc(w.Processes, func(name string, _ DesiredProcess) bool { return gone(name) })
	})
}

// lookupDesired returns the desired state of a process, and whether any is recorded. For a managed process it returns
// only a stop, which overrides autostart, because the Master restores the starts.
func (s *Supervisor) lookupDesired(spec *process.Spec) (DesiredProcess, bool) {
	w := s.desired
	if w == nil || isReplica(spec) {
		return DesiredProcess{}, false
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	desired, isRecorded := w.current.Processes[spec.Namespec().String()]
	if isKept, isStopped := s.lookupClusterDesired(spec); isKept {
		return DesiredProcess{}, isStopped || isRecorded && !desired.Run
	}
	return desired, isRecorded
}

// startsWithDaemon reports whether a process is started when the daemon starts.
func (s *Supervisor) startsWithDaemon(spec *process.Spec) bool {
	// For a job, a recorded start applies only to its schedule, so autostart decides about an immediate run.
	if desired, isRecorded := s.lookupDesired(spec); isRecorded && (!desired.Run || spec.Schedule == "") {
		return desired.Run
	}
	return s.Autostarts(spec)
}

// withDesiredNumprocs returns cfg with the process counts that users have requested. It drops requests that are
// outdated or cannot be applied.
func (s *Supervisor) withDesiredNumprocs(cfg *config.Config) *config.Config {
	if s.desired == nil {
		return cfg
	}
	for program, n := range s.desired.current.Numprocs {
		if countProcesses(cfg, program) == n.Configured {
			changed, err := cfg.WithNumprocs(program, n.Wanted)
			if err == nil {
				cfg = changed
				continue
			}
			s.deps.Log.Warn(fmt.Sprintf("restore_state: cannot restore %s to %d processes",
				program, n.Wanted), "error", err)
		}
		s.updateDesired(func(w *DesiredState) { delete(w.Numprocs, program) })
	}
	return cfg
}

// countProcesses returns the number of processes that cfg defines for a program.
func countProcesses(cfg *config.Config, program string) (n int) {
	for _, g := range cfg.Groups {
		for _, spec := range g.Specs {
			if spec.QualifiedProgram() == program {
				n++
			}
		}
	}
	return n
}

// restoreArgs restores the extra arguments with which users last started the processes.
func (s *Supervisor) restoreArgs(ctx context.Context, list []*proc) {
	for _, m := range list {
		if desired, _ := s.lookupDesired(m.spec); desired.Args != "" {
			_ = m.SetExtraArgs(ctx, desired.Args) // The call cannot fail while the process is active.
		}
	}
}
