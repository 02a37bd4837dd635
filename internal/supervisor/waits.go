package supervisor

import (
	"fmt"

	"github.com/supvisors/supvisors/internal/process"
)

// DescribeWaits says what each wanted process has yet to do while it starts, stops or is checked by a Trial. The
// phrases complete "waiting for NAME". DescribeWaits omits jobs, and never blocks.
func (s *Supervisor) DescribeWaits(wanted func(*process.Spec) bool) map[process.Namespec]string {
	waits := map[process.Namespec]string{}
	for _, m := range s.current.Load().all() {
		if !wanted(m.spec) || isJob(m.spec) {
			continue
		}
		if reason := m.budgetWait.Load(); reason != nil {
			waits[m.namespec()] = "to get its turn: " + *reason
		} else if text := describeWait(m.spec, m.Info(), m.AwaitedCheckFailure()); text != "" {
			waits[m.namespec()] = text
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

// describeWait returns "" for a process at rest. failure is the last answer of the awaited check, or nil.
func describeWait(spec *process.Spec, info process.Info, failure error) string {
	answer := ""
	if failure != nil {
		answer = " (last response: " + failure.Error() + ")"
	}
	switch {
	case info.State == process.Stopping:
		return "to stop"
	case info.State == process.Running && failure != nil:
		health := spec.HealthCheck()
		return fmt.Sprintf("to pass its %s %s%s", health.Option, health.Check, answer)
	case info.State != process.Starting:
		return ""
	case info.PID == 0 && info.Waiting != "":
		return "to start, which waits for " + info.Waiting
	case info.PID == 0:
		return "to start"
	case spec.Ready.Kind == process.NoCheck:
		return fmt.Sprintf("to stay up for %d s (startsecs)", spec.StartSecs)
	}
	return "to pass its ready_check " + info.Waiting + answer
}
