package notify

import (
	"slices"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/history"
	"github.com/supvisors/supvisors/internal/process/pattern"
)

// watcher finds what one receiver wants to know among the records of the history.
type watcher struct {
	when  []string
	names pattern.List
	told  map[string]string // by the name of a process: the alarm that was told of it, until it is well again
}

// lasting are the alarms that several records have before they are over.
var lasting = []string{config.NotifyFlapping, config.NotifyUnhealthy}

// maxAlarms bounds told: a process may be removed that never ran again.
const maxAlarms = 10_000

// wants reports whether a record is to be told. Records come in their order.
func (w *watcher) wants(r *history.Record) bool {
	if r.Kind == history.Problem {
		return w.wantsProblem(r)
	}
	if r.Kind != history.Process {
		return w.selects(r.Alarm)
	}
	if !w.names.Has(r.Name) {
		return false
	}
	before := w.told[r.Name]
	recoveredState := "RUNNING"
	if r.Job && before == config.NotifyExited { // The next run of a job may fail too.
		recoveredState = "EXITED"
	}
	isFailedRun := r.Job && (r.Alarm == config.NotifyExited || r.Alarm == config.NotifyFatal)
	isSelected := w.selects(r.Alarm) || isFailedRun && w.selects(config.NotifyJobFailed)
	switch {
	case r.Alarm == "" && r.State == recoveredState:
		delete(w.told, r.Name)
		return before != "" && w.selects(config.NotifyRecovered)
	case !isSelected || before == r.Alarm && slices.Contains(lasting, r.Alarm):
		return false
	}
	for name := range w.told {
		if len(w.told) < maxAlarms {
			break
		}
		delete(w.told, name)
	}
	w.told[r.Name] = r.Alarm
	return true
}

// wantsProblem reports whether an error of doctor is to be sent. It is not if the receiver has got it as another event.
func (w *watcher) wantsProblem(r *history.Record) bool {
	switch {
	case r.Name != "" && !w.names.Has(r.Name):
		return false
	case r.Repeats == config.NotifyNodeLost && w.selects(config.NotifyNodeLost):
		return false
	case r.Repeats != "" && w.told[r.Name] == r.Repeats:
		return false
	}
	return w.selects(r.Alarm) || w.selects(config.NotifyProblem)
}

// selects reports whether the option when has an event.
func (w *watcher) selects(event string) bool { return slices.Contains(w.when, event) }
