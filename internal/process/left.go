package process

import (
	"syscall"
	"time"
)

// StopRules is how a process is stopped. The daemon writes them down with each child, for the case that it is killed: the next one stops the child as
// this one would have.
type StopRules struct {
	Signal      syscall.Signal `json:"signal"`
	WaitSecs    int            `json:"wait_secs"`
	AsGroup     bool           `json:"as_group,omitempty"`
	KillAsGroup bool           `json:"kill_as_group,omitempty"`
	KillTree    bool           `json:"kill_tree,omitempty"`
	PreStop     string         `json:"pre_stop,omitempty"`
	Command     string         `json:"command,omitempty"`
	HookTimeout time.Duration  `json:"hook_timeout,omitempty"`
}

// StopRules returns those of the configuration.
func (s *Spec) StopRules() StopRules {
	return StopRules{
		Signal:      s.StopSignal,
		WaitSecs:    s.StopWaitSecs,
		AsGroup:     s.StopAsGroup,
		KillAsGroup: s.KillAsGroup,
		KillTree:    s.KillTree,
		PreStop:     s.Hooks[PreStop],
		Command:     s.Hooks[StopCommand],
		HookTimeout: s.HookTimeout,
	}
}

// With returns a configuration with these rules in place of its own.
func (r StopRules) With(spec *Spec) *Spec {
	s := *spec
	s.StopSignal = r.Signal
	s.StopWaitSecs = r.WaitSecs
	s.StopAsGroup = r.AsGroup
	s.KillAsGroup = r.KillAsGroup
	s.KillTree = r.KillTree
	s.Hooks[PreStop], s.Hooks[StopCommand], s.HookTimeout = r.PreStop, r.Command, r.HookTimeout
	return &s
}

// LeftMemory returns the Memory of a process whose child was left by a daemon that was killed. It is RUNNING, or STOPPING if it is not kept; then it is
// told so by UsersStopped, and started again after that if that is wanted.
func LeftMemory(pid int, start time.Time, rules StopRules, keep, again bool) Memory {
	m := Memory{State: Running, PID: pid, Start: start, Left: &rules}
	if !keep {
		m.State = Stopping
		m.Phase = AwaitUsers
		m.Again = again
		m.ReportAt = start // that is: at once
	}
	return m
}
