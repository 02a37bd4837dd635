package process

import (
	"syscall"
	"time"
)

// StopRules holds the options that control how a process is stopped. The daemon saves them with each child. If
// the daemon is killed, the next daemon uses them to stop the orphaned child in the same way.
type StopRules struct {
	Signal      syscall.Signal `json:"signal"`
	WaitSecs    int            `json:"wait_secs"`
	AsGroup     bool           `json:"as_group,omitempty"`
	KillAsGroup bool           `json:"kill_as_group,omitempty"`
	KillTree    bool           `json:"kill_tree,omitempty"`
	StopsTree   bool           `json:"stops_tree,omitempty"`
	PreStop     string         `json:"pre_stop,omitempty"`
	Command     string         `json:"command,omitempty"`
	HookTimeout time.Duration  `json:"hook_timeout,omitempty"`
}

// StopRules returns the stop options of the configuration.
func (s *Spec) StopRules() StopRules {
	return StopRules{
		Signal:      s.StopSignal,
		WaitSecs:    s.StopWaitSecs,
		AsGroup:     s.StopAsGroup,
		KillAsGroup: s.KillAsGroup,
		KillTree:    s.KillTree,
		StopsTree:   s.TreeRule() == TreeEndsAlways,
		PreStop:     s.Hooks[PreStop],
		Command:     s.Hooks[StopCommand],
		HookTimeout: s.HookTimeout,
	}
}

// With returns a copy of spec whose stop options are replaced by r.
func (r StopRules) With(spec *Spec) *Spec {
	s := *spec
	s.StopSignal = r.Signal
	s.StopWaitSecs = r.WaitSecs
	s.StopAsGroup = r.AsGroup
	s.KillAsGroup = r.KillAsGroup
	s.KillTree = r.KillTree
	s.AppDefaults.StopsTree = s.AppDefaults.StopsTree || r.StopsTree // The records of earlier releases lack it.
	s.Hooks[PreStop], s.Hooks[StopCommand], s.HookTimeout = r.PreStop, r.Command, r.HookTimeout
	return &s
}

// AdoptedSnapshot returns the Snapshot for a child that was orphaned by a killed daemon. If keep is true, the
// process is RUNNING. Otherwise it is STOPPING, and the stop sequence begins with the UsersStopped event; again
// then starts the process again afterwards.
func AdoptedSnapshot(pid int, start time.Time, rules StopRules, keep, again bool) Snapshot {
	m := Snapshot{State: Running, PID: pid, Start: start, AdoptedRules: &rules}
	if !keep {
		m.State = Stopping
		m.Phase = AwaitDependents
		m.StartAgain = again
		m.IsDiscarded = true
		m.ReportAt = start // A time in the past makes the first log line due immediately.
	}
	return m
}
