package supervisor

import (
	"fmt"

	"github.com/supvisors/supvisors/internal/process"
)

// A Wait is something that a process has yet to do.
type Wait struct {
	// Phrase completes "waiting for NAME".
	Phrase string
	// HasFailedCheck is true if the phrase quotes the response to a failed health check.
	HasFailedCheck bool
}

// DescribeWaits says what each wanted process has yet to do while it starts, stops or is checked by a Trial. It
// omits jobs, and never blocks.
func (s *Supervisor) DescribeWaits(wanted func(*process.Spec) bool) map[process.Namespec]Wait {
	waits := map[process.Namespec]Wait{}
	for _, m := range s.current.Load().all() {
		if !wanted(m.spec) || isJobOrTask(m.spec) {
			continue
		}
		if reason := m.budgetWait.Load(); reason != nil {
			waits[m.namespec()] = Wait{Phrase: "to get its turn: " + *reason}
		} else if wait := describeWait(m.spec, m.Info(), m.AwaitedCheckFailure()); wait.Phrase != "" {
			waits[m.namespec()] = wait
		}
	}
	return waits
}

// AwaitedCheckFailure returns the last failure of the check that a process has yet to pass, or nil. It never blocks.
func (s *Supervisor) AwaitedCheckFailure(name process.Namespec) error {
	if m, err := s.current.Load().find(name); err == nil {
		return m.AwaitedCheckFailure()
	}
	return nil
}

// describeWait returns the zero Wait for a process at rest. failure is the last answer of the awaited check, or nil.
func describeWait(spec *process.Spec, info process.Info, failure error) Wait {
	answer := ""
	if failure != nil {
		answer = " (last response: " + failure.Error() + ")"
	}
	switch {
	case info.State == process.Stopping:
		return Wait{Phrase: "to stop"}
	case info.State == process.Running && failure != nil:
		health := spec.HealthCheck()
		return Wait{Phrase: fmt.Sprintf("to pass its %s %s%s", health.Option, health.Check, answer), HasFailedCheck: true}
	case info.State != process.Starting:
		return Wait{}
	case info.PID == 0 && info.Waiting != "":
		return Wait{Phrase: "to start, which waits for " + info.Waiting}
	case info.PID == 0:
		return Wait{Phrase: "to start"}
	case spec.HasDomain() && info.Waiting == spec.MainEntry().URL():
		return Wait{Phrase: "to serve " + info.Waiting + " without an error"}
	case spec.Ready.Kind == process.NoCheck, spec.ReadyDelay() > 0 && failure == nil:
		return Wait{Phrase: fmt.Sprintf("to stay up for %d s (startsecs)", spec.StartSecs)}
	}
	return Wait{Phrase: "to pass its ready_check " + info.Waiting + answer, HasFailedCheck: failure != nil}
}
