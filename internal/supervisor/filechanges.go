package supervisor

import (
	"context"
	"encoding/json"
	"maps"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/child"
	"github.com/supvisors/supvisors/internal/supervisor/filewatch"
)

// This file carries out restart_on_change. A change restarts or signals a process that has a child, and starts a
// process that is FATAL. A replica first waits for its program's budget, and a signal waits for the end of the start.

const (
	// claimRetryDelay is the pause after the scheduler has refused the restart of a replica.
	claimRetryDelay = 2 * time.Second
	// minProvenRun is how long a restarted replica must run before the next one may stop, even with startsecs=0.
	minProvenRun = time.Second
)

// fileReaction is the state with which one process follows its files. The zero value is ready for use.
type fileReaction struct {
	mu sync.Mutex
	// pending is the latest change if the process has yet to be restarted, signalled or started for it, or nil.
	pending *fileChange
	// cancel ends the work for the latest change. It is nil before the first change.
	cancel context.CancelFunc
	// filesAtFailure is the state of the files when the process last became FATAL.
	filesAtFailure filewatch.Files
	// hasRetried is true if the last change has found the process FATAL, and the process may have made it itself.
	hasRetried bool
}

// fileChange is one report of changed files.
type fileChange struct {
	reason string
	// before is the state of the files without this change, and without the pending changes that it has replaced.
	before filewatch.Files
}

// watchFiles sets up restart_on_change. known is the state of the files that the process has seen, or nil for their
// current state.
func (s *Supervisor) watchFiles(m *proc, known filewatch.Files) {
	if len(m.spec.OnChange) == 0 {
		return
	}
	m.files = s.files.NewTask(known, m.spec.OnChange, func(path string) { s.handleFileChange(m, path) })
	if err := m.files.Start(); err != nil {
		s.deps.Log.Warn("restart_on_change of '" + m.spec.Name + "': " + err.Error())
	}
}

// handleFileChange reacts to a change of a file that m watches. It does not block.
func (s *Supervisor) handleFileChange(m *proc, path string) {
	change := &fileChange{reason: path + " has changed", before: m.files.Known()}
	ctx := m.reaction.begin(s.work, change)
	watch := m.Watch()
	info := watch.Info()
	if info.State == process.Running {
		m.reaction.forgetRetry()
	}
	switch {
	case m.spec.ChangeSignal != 0 && info.State == process.Starting && !info.Needy:
		go s.signalAfterStart(ctx, m, change, watch)
		return
	case m.spec.ChangeSignal != 0:
		m.SignalSoon(m.spec.ChangeSignal, change.reason)
	case m.hasBudget() && info.State == process.Running && s.deps.Replicas != nil:
		go s.restartWithinBudget(ctx, m, change, info.PID)
		return
	default:
		m.RestartSoon(caller.ReasonRestart, change.reason)
	}
	if info.State != process.Fatal {
		m.reaction.finish(change)
	}
	go s.startIfFatal(ctx, m, change) // Even a process that is still up may fail before it gets the request above.
}

// signalAfterStart sends restart_on_change_signal when a STARTING process is RUNNING, and so has set up its handler.
// If the start fails, the next child reads the new files.
func (s *Supervisor) signalAfterStart(ctx context.Context, m *proc, change *fileChange, watch *child.Watch) {
	info, err := watch.Until(ctx, func(info process.Info) bool { return info.State != process.Starting })
	if err != nil {
		return
	}
	if info.State == process.Running {
		m.SignalSoon(m.spec.ChangeSignal, change.reason)
		m.reaction.finish(change)
		return
	}
	s.startIfFatal(ctx, m, change)
}

// restartWithinBudget restarts the child of a replica with the given pid as soon as the scheduler allows that. The
// replica uses its program's budget until the new child has proven to work or has given up.
func (s *Supervisor) restartWithinBudget(ctx context.Context, m *proc, change *fileChange, pid int) {
	isReplaced := func(info process.Info) bool { return info.PID != pid }
	claimCtx, cancel := context.WithCancel(ctx)
	defer cancel()
	go func() {
		defer cancel()
		_, _ = m.Wait(claimCtx, isReplaced) // An error also makes the claim needless.
	}()
	release, err := s.claimUnattendedStop(claimCtx, m, change.reason)
	if err != nil {
		s.startIfFatal(ctx, m, change)
		return
	}
	defer release()
	if ctx.Err() != nil {
		return
	}
	if !isReplaced(m.Info()) {
		m.RestartSoon(caller.ReasonRestart, change.reason)
	}
	m.reaction.finish(change)
	// A further change must not end this wait, because it may be just as broken.
	if _, err := m.Wait(s.work, isReplaced); err == nil {
		m.awaitProvenRun(s.work)
	}
}

// claimUnattendedStop waits until a replica may stop. It fails only when ctx ends.
func (s *Supervisor) claimUnattendedStop(ctx context.Context, m *proc, reason string) (release func(), err error) {
	names, terms := []process.Namespec{m.namespec()}, process.BatchTerms{IsUnattended: true}
	for hasWarned := false; ; hasWarned = true {
		_, release, err = s.deps.Replicas.ClaimStops(ctx, names, terms, func(process.Namespec, string) {})
		if err == nil || ctx.Err() != nil {
			return release, err
		}
		if !hasWarned {
			s.deps.Log.Warn(reason + ", but restart_on_change has to wait: " + err.Error())
		}
		select {
		case <-time.After(claimRetryDelay):
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

// awaitProvenRun waits until a child is RUNNING and older than minProvenRun, or no further start is about to follow.
func (m *proc) awaitProvenRun(ctx context.Context) {
	for {
		watch := m.Watch()
		info, err := watch.Until(ctx, func(info process.Info) bool {
			return info.State == process.Running || info.State.IsStopped() && !info.WillRestart(m.spec)
		})
		if err != nil || info.State != process.Running {
			return
		}
		runCtx, cancel := context.WithDeadline(ctx, info.Start.Add(minProvenRun))
		_, err = watch.Until(runCtx, func(info process.Info) bool { return info.State != process.Running })
		cancel()
		if err != nil {
			return
		}
	}
}

// startIfFatal ends the work for a change. It starts a process that has given up, unless a user has stopped it since.
func (s *Supervisor) startIfFatal(ctx context.Context, m *proc, change *fileChange) {
	if ctx.Err() != nil {
		return
	}
	defer m.reaction.finish(change)
	startCtx := caller.WithReason(ctx, caller.ReasonOther, change.reason)
	// An error means that starts are not allowed, or that the process has been removed.
	_ = m.StartIf(startCtx, func(info process.Info) bool {
		if info.State != process.Fatal || isJobOrTask(m.spec) || m.stopRequested.Load() || m.retiring.Load() > 0 {
			return false
		}
		isManaged := !m.isReplica() && s.isManagedByMaster(m.spec.Group)
		return (!isManaged || s.deps.Remote.MayRetryHere(m.namespec())) && m.reaction.admitRetry(m.files.Known())
	})
}

// noteFailure records the state of the files for admitRetry when m has given up, and its hooks have ended. It does not
// block.
func (m *proc) noteFailure(before, now process.Info) {
	hasGivenUp := func(info process.Info) bool { return info.State == process.Fatal && !info.PostStop }
	if m.files == nil || hasGivenUp(before) || !hasGivenUp(now) {
		return
	}
	go func() {
		files := m.files.Scan()
		m.reaction.mu.Lock()
		defer m.reaction.mu.Unlock()
		m.reaction.filesAtFailure = files
	}()
}

// admitRetry reports whether the given state of the files justifies another start of a FATAL process. Files that have
// not changed since the failure may have been written by the process itself. They justify only one start in a row, so
// that such a process does not start for ever.
func (r *fileReaction) admitRetry(files filewatch.Files) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	mayBeOwn := maps.Equal(files, r.filesAtFailure)
	isRepeated := mayBeOwn && r.hasRetried
	r.hasRetried = mayBeOwn
	return !isRepeated
}

func (r *fileReaction) forgetRetry() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.hasRetried = false
}

// begin makes change the pending change. The result ends with parent, or with the next change.
func (r *fileReaction) begin(parent context.Context, change *fileChange) (ctx context.Context) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.pending != nil {
		change.before = r.pending.before
	}
	if r.cancel != nil {
		r.cancel()
	}
	r.pending = change
	ctx, r.cancel = context.WithCancel(parent)
	return ctx
}

// finish records that a change has been acted on.
func (r *fileReaction) finish(change *fileChange) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.pending == change {
		r.pending = nil
	}
}

// stopWatchingFiles ends restart_on_change for m, and returns the state of the files that it has acted on. A pending
// change is left out, so that the next binary finds it again after an upgrade in place. It does not block.
func (m *proc) stopWatchingFiles() filewatch.Files {
	if m.files == nil {
		return nil
	}
	m.files.Stop()
	r := &m.reaction
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.cancel != nil {
		r.cancel()
	}
	if r.pending != nil {
		return r.pending.before
	}
	return m.files.Known()
}

// SignalReaders sends restart_on_change_signal at once to the processes that watch one of the given files, if it has
// changed. Processes that would be restarted keep the usual delay, which spares them restarts.
func (s *Supervisor) SignalReaders(paths []string) {
	for _, m := range s.current.Load().all() {
		if m.files != nil && m.spec.ChangeSignal != 0 && m.files.Inspect(paths).Pending != "" {
			m.files.Flush()
		}
	}
}

// encodeWatchedFiles returns the state of the restart_on_change files as JSON. It is recorded for the next
// daemon, in case this daemon is killed.
func (m *proc) encodeWatchedFiles() []byte {
	if m.files == nil {
		return nil
	}
	text, _ := json.Marshal(m.files.Known()) // Encoding this type cannot fail.
	return text
}

// HoldFiles delays restart_on_change for the files in folder until release is called. It may block on the
// folder's disk.
func (s *Supervisor) HoldFiles(folder string) (release func()) { return s.files.Hold(folder) }
