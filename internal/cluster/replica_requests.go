package cluster

import (
	"cmp"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/cluster/settings"
	"github.com/supvisors/supvisors/internal/process"
)

// Any node handles a request about replicas. It writes settings, and then watches the Master and the holders act on
// them. The reply comes when all nodes that are up have the settings on disk and the result has been observed; see
// settingsStore.judgeStorage for a disk that is full. An election does not interrupt such a request.

// requestTimeout is how long a request may make no progress, on top of the time that its replicas may need.
const requestTimeout = 30 * time.Second

// ChangeSettings stores records as they are, apart from their clock, node and user. The result is true.
type ChangeSettings struct {
	Records []settings.Record
	// Clock, unless it is 0, is the timestamp of the earlier command that the change completes.
	Clock int64
}

func (ChangeSettings) request() {}

// ReplicaOutcome is the result of a request for one replica.
type ReplicaOutcome struct {
	ReplicaView
	Program process.Namespec
	// Err is nil or a *RequestError. It has the reason AlreadyStarted or NotRunning if there was nothing to do.
	Err error
}

// replicaRequest is a request that has not ended yet.
type replicaRequest struct {
	id uint64
	// records holds the settings that the request has written.
	records []settings.Record
	// advance does the next step of the request and returns its state. The result in that state is also the reply if
	// the request times out.
	advance func() requestState
	// end, unless it is nil, runs once when the request has finished or timed out.
	end func()
	// restart is nil unless the request restarts replicas.
	restart *replicaRestart
	// claimant holds the stops that the request has claimed.
	claimant claimant
	// outlivesClient is true if the request continues after a Cancel event.
	outlivesClient bool
	// repliesEarly is true if the reply waits only for the records to be stored. The request continues afterwards.
	repliesEarly bool
	// acceptsUnsaved is like ControlReplicas.AcceptsUnsaved.
	acceptsUnsaved bool
	// isDetached is true once no client waits for a reply.
	isDetached bool
	// steps is the highest requestState.steps so far, and progressAt is when it was reached.
	steps      int
	progressAt time.Time
	deadline   time.Time
}

// requestState describes how far a request has come.
type requestState struct {
	isWaiting bool
	// awaitsRollout suspends the timeout, because a roll-out has deadlines of its own.
	awaitsRollout bool
	// awaitsDependents suspends the timeout, because a DependentWait has a deadline of its own.
	awaitsDependents bool
	// awaitsSoak suspends the timeout while the request waits for the verdict on a Soak.
	awaitsSoak bool
	// steps grows as the request makes progress.
	steps int
	// needs is the longest time that one of the awaited replicas may take.
	needs  time.Duration
	result any
	err    error
}

// startAttempts is the number of attempts that a request allows for a start on one node: the first one, and the
// default of startretries.
const startAttempts = 4

// await makes the request wait for a replica. It skips a replica whose node only the Master reaches, because the local
// node receives no updates about that replica.
func (s *requestState) await(r ReplicaView) {
	if r.isHidden {
		return
	}
	s.isWaiting = true
	s.awaitsRollout = s.awaitsRollout || r.awaitsVerdict
	if r.Info != nil {
		s.awaitsDependents = s.awaitsDependents || r.Info.State == process.Stopping && r.Info.WaitsForOthers
		s.steps += len(r.Info.Replica.FailedOn.Names())
		s.needs = max(s.needs, startAttempts*r.Info.startTime()+r.Info.stopTime()+r.Info.Replica.CheckTimeout)
	}
}

// handleRequest handles a request if it concerns replicas or settings, and reports whether it did.
func (s *replicaScheduler) handleRequest(ev ClientRequest) bool {
	var request *replicaRequest
	var err error
	switch r := ev.Request.(type) {
	case ChangeSettings:
		err = s.settings.checkNewSecrets(r.Records)
		request = &replicaRequest{
			records: slices.Clone(r.Records),
			advance: func() requestState { return requestState{result: true} },
		}
	case ControlReplicas:
		request, err = s.requestControl(r, ev.By)
	case EndSoak:
		s.endSoak(r)
		s.core.emit(Reply{ID: ev.ID, Result: true})
		return true
	case ListUnsavedReplicas:
		s.core.emit(Reply{ID: ev.ID, Result: s.listUnsaved()})
		return true
	case Scale:
		request, err = s.requestScale(r)
	case ConfirmNode:
		request, err = s.requestConfirmation(r)
	case Rebalance:
		request, err = s.requestRebalance(r, ev.By)
	default:
		control, ok := s.core.replicaPartOf(r)
		if !ok {
			return false
		}
		control.AcceptsUnsaved = true // The request is one of Supvisors.
		request, err = s.core.requestWithReplicas(r, control, ev.By)
	}
	if err == nil {
		err = s.settings.checkWritable()
	}
	if err != nil {
		s.core.emit(Reply{ID: ev.ID, Err: err})
		return true
	}
	s.beginRequest(ev, request)
	return true
}

// beginRequest writes the settings of a request, and lets advanceRequests continue it.
func (s *replicaScheduler) beginRequest(ev ClientRequest, request *replicaRequest) {
	if change, _ := ev.Request.(ChangeSettings); change.Clock != 0 {
		s.settings.writeAt(change.Clock, ev.By, request.records)
	} else {
		s.settings.write(ev.By, request.records)
	}
	request.id = ev.ID
	request.progressAt = s.core.currentTime()
	s.requests = append(s.requests, request)
}

// advanceRequests replies to the requests that have finished or timed out.
func (s *replicaScheduler) advanceRequests() {
	s.beginMissedRestarts()
	s.requests = slices.DeleteFunc(s.requests, func(r *replicaRequest) bool {
		state := r.advance()
		if state.steps > r.steps || state.awaitsRollout || state.awaitsSoak || state.awaitsDependents {
			r.steps = state.steps
			r.progressAt = s.core.currentTime()
		}
		if deadline := r.progressAt.Add(requestTimeout + state.needs); deadline.After(r.deadline) {
			r.deadline = deadline
		}
		isSaving, storageErr := s.settings.judgeStorage(r.records, s.settings.nodesWithout(r.records))
		if storageErr != nil && r.acceptsUnsaved && s.settings.isAppliedEverywhere(r.records) {
			storageErr = nil
		}
		isUnfinished := state.isWaiting || isSaving
		continues := isUnfinished && r.deadline.After(s.core.currentTime()) && s.state() != Final
		mayReplyEarly := r.repliesEarly && !isSaving
		if !r.isDetached && (!continues || mayReplyEarly) {
			r.isDetached = true
			s.core.emit(Reply{ID: r.id, Result: state.result, Err: cmp.Or(storageErr, state.err)})
		}
		if !continues {
			s.releaseAll(&r.claimant)
			if r.end != nil {
				r.end()
			}
		}
		return !continues
	})
}

// visitDeadlines calls earlier with each time at which the replicas or the settings need a Timer event.
func (s *replicaScheduler) visitDeadlines(earlier func(time.Time)) {
	earlier(s.wakeAt)
	earlier(s.settings.fetchAt)
	for _, r := range s.requests {
		earlier(r.deadline)
	}
	for _, b := range s.batches {
		earlier(b.deadline)
	}
}

// hasWork reports whether one of the visitDeadlines has passed.
func (s *replicaScheduler) hasWork() bool {
	isDue := false
	s.visitDeadlines(func(at time.Time) { isDue = isDue || (!at.IsZero() && !at.After(s.core.currentTime())) })
	return isDue
}

// layoutOf returns the current layout of a program, or nil if no node offers the program.
func (s *replicaScheduler) layoutOf(name process.Namespec) *layout {
	if p := s.find(name); p != nil {
		return p.layout
	}
	return nil
}

func (s *replicaScheduler) cancelRequest(id uint64) {
	switch i := slices.IndexFunc(s.requests, func(r *replicaRequest) bool { return r.id == id }); {
	case i < 0:
	case s.requests[i].outlivesClient:
		s.requests[i].isDetached = true
	default:
		s.releaseAll(&s.requests[i].claimant)
		s.requests = slices.Delete(s.requests, i, i+1)
	}
}
