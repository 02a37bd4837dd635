package notify

import (
	"slices"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/lib/pattern"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/state/history"
)

// recordFilter selects the history records that one receiver has subscribed to.
type recordFilter struct {
	// groups is nil unless the receiver belongs to an app, whose groups it then lists.
	groups []string
	when   []string
	names  pattern.List
	// activeAlarms has the last alarm that was sent for each process name, until the process recovers.
	activeAlarms map[string]string
}

// ongoingAlarms are the alarms that repeat in several records while the condition lasts. They are sent only
// once.
var ongoingAlarms = []string{config.NotifyFlapping, config.NotifyUnhealthy}

// maxAlarms limits the size of activeAlarms, because a process may be removed without ever recovering.
const maxAlarms = 10_000

// wants reports whether a record should be sent, and updates activeAlarms. Records must be passed in order.
func (w *recordFilter) wants(r *history.Record) bool {
	if w.groups != nil && !w.concernsApp(r) || w.groups == nil && r.IsCopyForApp() {
		return false
	}
	if r.Kind == history.Problem {
		return w.wantsProblem(r)
	}
	if r.Kind != history.Process {
		return w.selects(r.Alarm)
	}
	if !w.names.Has(r.Name) {
		return false
	}
	before := w.activeAlarms[r.Name]
	recoveredState := "RUNNING"
	if r.Job && before == config.NotifyExited { // The next run of a job may fail too.
		recoveredState = "EXITED"
	}
	isFailedRun := r.Job && (r.Alarm == config.NotifyExited || r.Alarm == config.NotifyFatal)
	isSelected := w.selects(r.Alarm) || isFailedRun && w.selects(config.NotifyJobFailed)
	switch {
	case r.Alarm == "" && r.State == recoveredState:
		delete(w.activeAlarms, r.Name)
		return before != "" && w.selects(config.NotifyRecovered)
	case !isSelected || before == r.Alarm && slices.Contains(ongoingAlarms, r.Alarm):
		return false
	}
	for name := range w.activeAlarms {
		if len(w.activeAlarms) < maxAlarms {
			break
		}
		delete(w.activeAlarms, name)
	}
	w.activeAlarms[r.Name] = r.Alarm
	return true
}

// concernsApp reports whether a record is about a process, a program or a deploy of the receiver's app.
func (w *recordFilter) concernsApp(r *history.Record) bool {
	return (r.Kind == history.Process || r.Kind == history.Problem || r.Kind == history.Config) &&
		slices.Contains(w.groups, process.ParseNamespec(r.Name).Group)
}

// wantsProblem reports whether an error found by the doctor command should be sent. It returns false if the
// receiver already got the same problem as another event.
func (w *recordFilter) wantsProblem(r *history.Record) bool {
	// The pattern "web:*", which selects the replicas of a program without a group, must select that program too.
	name := process.ParseNamespec(r.Name)
	switch {
	case r.Name != "" && !w.names.Has(r.Name, name.Group+":"+name.Process):
		return false
	case r.Repeats == config.NotifyNodeLost && w.selects(config.NotifyNodeLost):
		return false
	case r.Repeats != "" && w.activeAlarms[r.Name] == r.Repeats:
		return false
	}
	return w.selects(r.Alarm) || w.selects(config.NotifyProblem)
}

// selects reports whether the receiver's option "when" lists the event.
func (w *recordFilter) selects(event string) bool { return slices.Contains(w.when, event) }
