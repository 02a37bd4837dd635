package recording

import (
	"maps"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/process"
)

// outageMemory is the longest gap between two failures of a replica on this node that count as the same outage. It
// covers the time during which other nodes try to start the replica.
const outageMemory = 30 * time.Minute

// outages tracks the FATAL replicas that are retried for ever. Only their first failure raises an alarm.
type outages struct {
	mu       sync.Mutex
	failedAt map[process.Namespec]time.Time
}

// alarmFor records a change of state, and returns its alarm unless it belongs to a known outage.
func (o *outages) alarmFor(i *process.Info, spec *process.Spec, now time.Time) string {
	if spec == nil || !spec.RetriesFatal() {
		return alarm(i)
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	maps.DeleteFunc(o.failedAt, func(_ process.Namespec, at time.Time) bool { return now.Sub(at) > outageMemory })
	isRequested := i.State == process.Starting && (i.Cause.By.User != "" || i.Cause.By.Rollout != "")
	if i.State == process.Running || isRequested {
		delete(o.failedAt, i.Namespec())
	}
	_, isKnown := o.failedAt[i.Namespec()]
	if i.State == process.Fatal {
		if o.failedAt == nil {
			o.failedAt = map[process.Namespec]time.Time{}
		}
		o.failedAt[i.Namespec()] = now
	}
	if isKnown {
		return ""
	}
	return alarm(i)
}
