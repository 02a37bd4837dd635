package dashboard

import (
	"cmp"
	"maps"
	"math"
	"slices"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

// openSequence is a Sequence in progress. Its steps keep their indexes until it ends, so that updating one step
// takes constant time.
type openSequence struct {
	*Sequence
	stepIndex map[process.Namespec]int
	seen      []*cluster.ProcessView // the process states that the steps currently reflect
}

// withoutJobs returns an application without its scheduled jobs, and in the state that its other processes give it. To
// a user, the run of a job is no start of the application. An application that has only jobs is returned unchanged.
func withoutJobs(app *cluster.ApplicationView) *cluster.ApplicationView {
	isJob := (*cluster.ProcessView).RunsOnSchedule
	if !slices.ContainsFunc(app.Processes, isJob) {
		return app
	}
	rest := *app
	rest.Processes = slices.DeleteFunc(slices.Clone(app.Processes), isJob)
	if len(rest.Processes) == 0 {
		return app
	}
	rest.State = stateOf(&rest)
	return &rest
}

// recordSequence tracks the start or stop of an application. If a start turns into a stop, or the reverse, a
// new sequence begins.
func (t *historyUpdate) recordSequence(was cluster.ApplicationState, is *cluster.ApplicationView) {
	kind := sequenceKinds[is.State]
	open := t.open[is.Name]
	if open == nil && kind == "start" && !slices.ContainsFunc(is.Processes, isFreshStart) {
		return // an automatic restart is not a start of the application
	}
	if open != nil && kind != "" && kind != open.Kind {
		t.updateSteps(open, is)
		t.closeSequence(open)
		open = nil
	}
	if open == nil {
		if kind == "" || kind == sequenceKinds[was] {
			return
		}
		open = t.beginSequence(is, kind)
		t.open[is.Name] = open
		records := append(t.sequences[is.Name], open.Sequence)
		t.sequences[is.Name] = records[max(0, len(records)-maxSequences):]
	}
	t.updateSteps(open, is)
	t.markChanged(open.Sequence)
}

// isFreshStart reports whether a process is starting for a reason other than an automatic restart.
func isFreshStart(p *cluster.ProcessView) bool {
	last := doctor.LatestCopy(p)
	return (p.Shown == process.Starting || p.Shown == process.Backoff) && last != nil && last.Info.Restarts == 0
}

// sequenceKinds maps the transitional states of an application to the kind of sequence in progress.
var sequenceKinds = map[cluster.ApplicationState]string{
	cluster.ApplicationStarting: "start",
	cluster.ApplicationStopping: "stop",
}

func (t *historyUpdate) markChanged(s *Sequence) {
	if changed := t.added.sequences; len(changed) == 0 || changed[len(changed)-1] != s {
		t.added.sequences = append(t.added.sequences, s)
	}
}

// closeSequences ends the sequences of applications that are neither starting nor stopping. An application also
// looks idle between two stages of its sequence, so nothing is closed while a node has a job for it.
func (t *historyUpdate) closeSequences() {
	if len(t.open) == 0 {
		return
	}
	isBusy := listBusyApplications(t.view)
	for _, name := range slices.Sorted(maps.Keys(t.open)) {
		// isBusy comes first, because withoutJobs visits every node for every process.
		if !isBusy[name] && sequenceKinds[withoutJobs(t.view.Application(name)).State] == "" {
			t.closeSequence(t.open[name])
		}
	}
}

// closeSequence ends a sequence at the time of its last step. It drops the steps that never began, except those
// that an earlier failure blocked.
func (t *historyUpdate) closeSequence(s *openSequence) {
	delete(t.open, s.App)
	failed := math.MaxInt // the lowest sequence number that failed
	for _, step := range s.Steps {
		if step.State == process.Fatal.String() {
			failed = min(failed, step.Number)
		}
	}
	s.Steps = slices.DeleteFunc(s.Steps, func(step Step) bool { return step.Began == 0 && step.Number <= failed })
	for _, step := range s.Steps {
		s.Ended = max(s.Ended, step.Ended)
	}
	if s.Ended == 0 {
		s.Ended = t.now
	}
	t.markChanged(s.Sequence)
}

// listBusyApplications returns the applications that any node is starting or stopping.
func listBusyApplications(v *cluster.View) map[string]bool {
	isBusy := map[string]bool{}
	for _, n := range v.Instances {
		if n.State != cluster.InstanceRunning {
			continue
		}
		for _, application := range n.Modes.Jobs {
			isBusy[application] = true
		}
	}
	return isBusy
}

// beginSequence creates a sequence with one step for each process that takes part in the start or stop.
func (t *historyUpdate) beginSequence(app *cluster.ApplicationView, kind string) *openSequence {
	s := &openSequence{
		Sequence:  &Sequence{App: app.Name, Kind: kind, Began: t.now, Steps: []Step{}},
		stepIndex: map[process.Namespec]int{},
	}
	for _, p := range app.Processes {
		up := p.State.IsRunning() || p.State == process.Stopping
		number := p.Rules.StartSequence
		if s.Kind == "stop" {
			number = p.Rules.StopSequence
		}
		waits := number > 0 && (p.Shown == process.Stopped || p.Shown == process.Exited && p.Expected)
		if s.Kind == "start" && (waits || isFreshStart(p)) || s.Kind == "stop" && up {
			step := Step{Process: p.Namespec.String(), Number: number, State: p.Shown.String()}
			if isInTransition(p) {
				step.Began = t.now
				if last := doctor.LatestCopy(p); last != nil {
					step.Node = last.Identifier
				}
			}
			s.stepIndex[p.Namespec] = len(s.Steps)
			s.Steps = append(s.Steps, step)
		}
	}
	return s
}

// isInTransition reports whether a process is starting or stopping.
func isInTransition(p *cluster.ProcessView) bool {
	return p.Shown == process.Starting || p.Shown == process.Backoff || p.Shown == process.Stopping
}

// updateSteps updates the steps of a sequence from the current process states.
func (t *historyUpdate) updateSteps(s *openSequence, app *cluster.ApplicationView) {
	before := s.seen
	s.seen = app.Processes
	for _, p := range cluster.DiffSorted(before, app.Processes, byProcess) {
		if p == nil {
			continue
		}
		i, known := s.stepIndex[p.Namespec]
		last := doctor.LatestCopy(p)
		if last != nil && last.Info.Restarts > 0 && (!known || s.Steps[i].Ended > 0) {
			continue // an automatic restart is not part of the sequence
		}
		if !known {
			if !p.State.IsRunning() || p.State == process.Running {
				continue
			}
			i = len(s.Steps)
			s.stepIndex[p.Namespec] = i
			s.Steps = append(s.Steps, Step{
				Process: p.Namespec.String(),
				Number:  p.Rules.StartSequence,
			})
		}
		step, state := &s.Steps[i], p.Shown.String()
		moved := step.State != state
		if !moved {
			continue
		}
		if step.Began == 0 {
			step.Began = t.now
		}
		if p.Shown == process.Backoff {
			step.Retries++
		}
		step.State = state
		step.Ended = 0
		step.Text = ""
		if last != nil {
			step.Node = last.Identifier
		}
		if !isInTransition(p) {
			step.Ended = t.now
			step.Text = renderer{view: t.view, past: t.history}.failureReason(p, last)
		}
	}
}

// ordered returns a copy of s with the steps sorted by start time.
func (s *Sequence) ordered() Sequence {
	copied := *s
	copied.Steps = slices.Clone(s.Steps)
	slices.SortStableFunc(copied.Steps, func(a, b Step) int {
		order := cmp.Compare(a.Number, b.Number)
		if s.Kind == "stop" {
			order = -order
		}
		return cmp.Or(cmp.Compare(startSortKey(a), startSortKey(b)), order)
	})
	return copied
}

// startSortKey returns the start time of a step. Steps that have not started sort last.
func startSortKey(s Step) float64 {
	if s.Began == 0 {
		return math.MaxFloat64
	}
	return s.Began
}
