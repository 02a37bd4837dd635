package control

import (
	"context"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rpc"
)

// The start of a process does not start a dependency that is managed or has replicas. It fails at once if that dependency
// is down, although the process keeps waiting. "start all", "restart all" and an operation with replicas may start the
// dependency a moment later, so they wait for such a process again when they have done everything else, and only then
// report its result.

// blockedStart is a start that has failed because it waits for a managed process or a replica.
type blockedStart struct {
	wait func(context.Context) error
	// report reports the final result.
	report func(status int, text string)
	// failure is the text of the first result. It is reported if the second wait fails too.
	failure string
}

// reportWhenUnblocked passes the result of an action on a process to report, unless it is that of a blocked start.
func (o *operation) reportWhenUnblocked(a action, name string, status int, text string, report func(int, string)) {
	find := o.runner.FindWaitingStart
	// The scheduler itself waits for the dependencies of a replica that are replicas too.
	mayStartDependency := o.startsAll && len(o.locations) > 0 || len(o.replicas) > 0 && !o.replicas.Has(name)
	mayBeBlocked := mayStartDependency && a.startsProcess && status == rpc.AbnormalTermination
	if mayBeBlocked && o.node == "" && find != nil {
		blockedBy, wait := find(process.ParseNamespec(name))
		// The results of many processes arrive together, so the dependency may have started in the meantime.
		_, isManaged := o.locations.Find(blockedBy)
		if wait != nil && (blockedBy == "" || isManaged || o.replicas.Has(blockedBy)) {
			o.blocked = append(o.blocked, blockedStart{wait: wait, report: report, failure: text})
			return
		}
	}
	report(status, text)
}

// reportBlockedStarts waits for the blocked starts, and reports them. A start that is still blocked fails at once.
func (o *operation) reportBlockedStarts(ctx context.Context) {
	for _, start := range o.blocked {
		if start.wait(ctx) == nil {
			start.report(rpc.Success, "OK")
		} else {
			start.report(rpc.AbnormalTermination, start.failure)
		}
	}
}
