package process

import (
	"syscall"
	"time"
)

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
