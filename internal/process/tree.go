package process

import (
	"syscall"
	"time"

	"github.com/supvisors/supvisors/internal/lib/caller"
)

// A TreeRule says when the descendants of a child are stopped gracefully after the child has exited. Each rule includes
// the earlier ones.
type TreeRule int

// The values of TreeRule.
const (
	// TreeStays leaves the descendants alone, as Supervisor does.
	TreeStays TreeRule = iota
	// TreeEndsInFailedCheck stops them if a health check, ready_timeout or a memory limit has stopped the child.
	TreeEndsInFailedCheck
	// TreeEndsInStop stops them in every stop. A child that exits by itself may leave work behind on purpose.
	TreeEndsInStop
	// TreeEndsInFailure also stops them if the child has exited with an unexpected status.
	TreeEndsInFailure
	// TreeEndsAlways stops them after every exit.
	TreeEndsAlways
)

// TreeRule returns when the descendants of the process are stopped. A section that Supervisor could read has none of
// the options that count. With kill_tree=true, the descendants are killed instead.
func (s *Spec) TreeRule() TreeRule {
	isService := s.Replica != nil && s.Schedule == "" && !s.IsTask
	switch {
	case s.AppDefaults.StopsTree:
		return TreeEndsAlways
	case s.KillTree, s.OptOuts.KeepsTree, s.Replica != nil && s.IsInApp():
		return TreeStays
	case isService && s.Autorestart == RestartAlways:
		return TreeEndsAlways
	case isService:
		return TreeEndsInFailure
	case s.Replica != nil, s.Shell, s.TimeLimit > 0, s.MemoryRestart > 0, s.Overlap == OverlapReplace:
		return TreeEndsInStop
	case s.Ready.Kind != NoCheck, s.Alive.Kind != NoCheck, s.Watchdog > 0, s.Cgroup.MemoryMax > 0:
		return TreeEndsInFailedCheck
	}
	return TreeStays
}

// StopsTree reports whether the descendants of the child, or of the parallel run, with the given pid are stopped if it
// exits now, whatever its status is.
func (m *Machine) StopsTree(pid int) bool {
	isChild := pid == m.m.PID
	switch rule := m.spec.TreeRule(); {
	case rule == TreeEndsAlways, isChild && m.m.AwaitsTree:
		return true
	case !isChild:
		return rule >= TreeEndsInStop && m.IsStoppingParallel(pid)
	case rule == TreeEndsInFailedCheck:
		hasFailedCheck := m.m.Cause.Kind == caller.ReasonNotAlive || m.m.SpawnErrKind == SpawnErrNotReady
		return m.IsStopping() && (hasFailedCheck || m.m.Cause.Kind == caller.ReasonMemory)
	default:
		return rule >= TreeEndsInStop && m.IsStopping()
	}
}

// StopsTreeAfter reports whether the descendants of the child are stopped after it has exited with the given status.
func (m *Machine) StopsTreeAfter(status syscall.WaitStatus) bool {
	code, _ := ExitText(status)
	return m.StopsTree(m.m.PID) || m.spec.TreeRule() == TreeEndsInFailure && !m.spec.Expects(code)
}

// crashGrace is the time between the stop signal and SIGKILL for the descendants of a child that has exited by itself.
const crashGrace = 2 * time.Second

// TreeStopping reports that the child has exited, and that the owner is stopping its descendants. ChildExited follows
// when they have exited too. Until then, the process neither becomes RUNNING nor fails a check or a time limit.
type TreeStopping struct{}

func (TreeStopping) kind() kind { return onSetting }

// TreeStop says how to stop the descendants of a child that has exited.
type TreeStop struct {
	Signal syscall.Signal
	// SkipsGroup is true if the child's process group already has the signal. Many servers abort their work when they
	// get a second one.
	SkipsGroup bool
	// Grace is the time until SIGKILL. It is zero during a stop, when the machine emits SIGKILL at its own deadline.
	Grace time.Duration
}

// PlanTreeStop returns how to stop the descendants of the child, or of the parallel run, with the given pid.
func (m *Machine) PlanTreeStop(pid int) TreeStop {
	isStopping, isSignaled, isKilled := m.IsStopping(), !m.m.KillAt.IsZero(), m.m.Killing
	for _, run := range m.m.Parallel {
		if run.PID == pid {
			isSignaled = !run.KillAt.IsZero()
			isStopping = isSignaled
			isKilled = run.Killing
		}
	}
	switch {
	case !isStopping:
		return TreeStop{Signal: m.spec.StopSignal, Grace: crashGrace}
	case isKilled:
		return TreeStop{Signal: syscall.SIGKILL}
	}
	skipsGroup := isSignaled && m.spec.StopAsGroup && m.spec.Hooks[StopCommand] == ""
	return TreeStop{Signal: m.spec.StopSignal, SkipsGroup: skipsGroup}
}

// isExiting reports whether the child has exited by itself, and the process waits for its descendants.
func (m *Machine) isExiting() bool { return m.m.AwaitsTree && !m.IsStopping() }

// actionFor returns the entry of the transition table for an event. Timers and checks say nothing about a child that
// has exited, although a descendant may still answer on its port.
func (m *Machine) actionFor(k kind) action {
	if m.isExiting() && (k == onTimer || k == onReady || k == onNotAlive) {
		return ignore
	}
	return table[m.m.State][k]
}
