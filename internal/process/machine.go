package process

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/process/schedule"
)

// Reasons why a machine refuses a wish. A refused wish changes nothing, with two exceptions: DoStop in EXITED cancels a pending restart, and DoStart begins
// the schedule again.
var (
	ErrAlreadyStarted = errors.New("already started")
	ErrNotRunning     = errors.New("not running")
	ErrUnknownState   = errors.New("in an unknown process state")
	ErrDisabled       = errors.New("disabled")
	ErrHeld           = errors.New("starts are held back")
)

// A program that ran shorter than quickRun is started again at the earliest restartPause after its last start. Only programs
// with startsecs=0 are affected. Supervisor, which looks once per second, behaves alike; without this a program that ends at
// once would be forked as fast as the machine can.
const (
	quickRun     = 250 * time.Millisecond
	restartPause = time.Second
)

// reportPeriod separates the lines "waiting for p to stop"; forcedPause is the least time between two SIGKILLs.
const (
	reportPeriod = 2 * time.Second
	forcedPause  = time.Second
)

// Memory is all that a Machine remembers. It can be written down as JSON and given to Restore in another daemon process.
type Memory struct {
	State      State     `json:"state"`
	PID        int       `json:"pid,omitempty"`
	Start      time.Time `json:"start,omitzero"`
	Stop       time.Time `json:"stop,omitzero"`
	ExitStatus int       `json:"exit_status,omitempty"`
	Expected   bool      `json:"expected,omitempty"`
	How        string    `json:"how,omitempty"`
	SpawnErr   string    `json:"spawn_err,omitempty"`
	Backoff    int       `json:"backoff,omitempty"`
	Killing    bool      `json:"killing,omitempty"`

	// These fields classify How, SpawnErr and Missing. Restore derives them if an earlier release has saved the state.
	ShellStatus  int          `json:"shell_status,omitempty"`
	SpawnErrKind SpawnErrKind `json:"spawn_err_kind,omitempty"`
	MissingKind  WaitKind     `json:"missing_kind,omitempty"`
	MissingNames NameList     `json:"missing_names,omitempty"`

	Phase    Phase           `json:"phase,omitempty"`
	Asked    bool            `json:"asked,omitempty"`   // the present start was requested
	Again    bool            `json:"again,omitempty"`   // STOPPING: it is to be started again
	Wish     *DoStart        `json:"wish,omitempty"`    // STOPPING: a user has asked for that
	Hung     bool            `json:"hung,omitempty"`    // STOPPING: it was not alive
	Missing  string          `json:"missing,omitempty"` // AwaitNeeds, AwaitAddresses: what is not there yet
	Culprit  string          `json:"culprit,omitempty"` // AwaitNeeds: what will not get there by itself
	Answer   string          `json:"answer,omitempty"`  // the last one to the ready check
	Status   string          `json:"status,omitempty"`  // what the process says of itself
	Commands [HookKinds]bool `json:"commands"`          // run at the moment
	Delay    time.Duration   `json:"delay,omitempty"`   // the last one of restart_delay
	Counted  []time.Time     `json:"counted,omitempty"` // automatic restarts that restart_limit counts

	RetryAt   time.Time `json:"retry_at,omitzero"`   // BACKOFF, FATAL, AwaitAddresses: the next attempt
	RestartAt time.Time `json:"restart_at,omitzero"` // EXITED: the automatic restart, zero for none
	KillAt    time.Time `json:"kill_at,omitzero"`    // STOPPING: the (next) SIGKILL
	ReportAt  time.Time `json:"report_at,omitzero"`  // STOPPING: the next line in the log

	NextRun  time.Time `json:"next_run,omitzero"`   // by the schedule and the wall clock; zero while there is none
	Due      int64     `json:"due,omitempty"`       // see Machine.Due
	Planned  bool      `json:"planned,omitempty"`   // NextRun is shown, and waits for the start of the daemon
	RunWaits bool      `json:"run_waits,omitempty"` // one is to follow the present one
	LastRun  Run       `json:"last_run,omitzero"`   // of a process with a schedule
	Extended time.Time `json:"extended,omitzero"`   // the process has asked for time until then
	Overtime bool      `json:"overtime,omitempty"`  // it is being stopped: STARTING because of ready_timeout, RUNNING because of time_limit

	PendingRun int64 `json:"pending_run,omitempty"` // see Info.PendingRun

	Parallel []ParallelRun `json:"parallel,omitempty"` // with overlap=allow, the runs beside the child, oldest first

	Unhealthy [signs]Unhealthy `json:"unhealthy,omitzero"` // RUNNING, by the sign of life that is missing

	Left *StopRules `json:"left,omitempty"` // of the child, if a daemon that was killed has left it

	Addresses []Address `json:"addresses,omitempty"` // claimed and not released
	Moved     bool      `json:"moved,omitempty"`     // of the present start, see DoStart

	Disabled  bool   `json:"disabled,omitempty"`
	Held      bool   `json:"held,omitempty"`
	ExtraArgs string `json:"extra_args,omitempty"`

	Restarts Restarts `json:"restarts,omitzero"`
	Cause    Cause    `json:"cause,omitzero"`
	Rollout  Rollout  `json:"rollout,omitzero"`
}

// Machine is the life of one process by Supervisor's rules. It belongs to one goroutine.
type Machine struct {
	spec      *Spec              // with the StopRules of a child that was left
	next      *Spec              // after that child, nil without one
	plan      *schedule.Schedule // nil without one
	m         Memory
	ownership Ownership
	timer     time.Time // of the last SetTimer

	startExpected bool       // see ExpectStart
	followedJob   ClusterJob // the cluster's state of the job at the last call of followClusterJob
}

// NewMachine returns the machine of a process that was never started.
func NewMachine(spec *Spec) *Machine {
	m := &Machine{}
	m.use(spec)
	return m
}

// Restore returns a machine that goes on where another one was saved. Its timer has to be set with Resume.
func Restore(spec *Spec, saved Memory, now time.Time) *Machine {
	for _, t := range saved.times() {
		if !t.IsZero() {
			*t = now.Add(t.Sub(now)) // gives it the monotonic reading of this process
		}
	}
	if saved.Phase == notReadyBefore {
		saved.Phase = NoPhase
		saved.Overtime = true
	}
	saved.fillLegacyKinds()
	m := &Machine{m: saved}
	m.use(spec)
	return m
}

// use sets the configuration. The child that was left is stopped by the rules of its own start.
func (m *Machine) use(spec *Spec) {
	if m.spec == nil || m.spec.Schedule != spec.Schedule || m.spec.Timezone != spec.Timezone {
		m.plan = spec.plan()
	}
	m.spec = spec
	m.next = nil
	if m.m.Left != nil {
		m.spec, m.next = m.m.Left.With(spec), spec
	}
}

// Save returns what the machine remembers, with times that another process understands.
func (m *Machine) Save(now time.Time) Memory {
	saved := m.m
	for _, t := range saved.times() {
		if !t.IsZero() {
			*t = now.Round(0).Add(t.Sub(now)) // the wall clock may have been set since
		}
	}
	return saved
}

func (m *Memory) times() []*time.Time {
	all := []*time.Time{&m.Start, &m.Stop, &m.RetryAt, &m.RestartAt, &m.KillAt, &m.ReportAt, &m.Extended}
	for i := range m.Restarts.Latest {
		all = append(all, &m.Restarts.Latest[i])
	}
	for i := range m.Unhealthy {
		all = append(all, &m.Unhealthy[i].Since)
	}
	m.Counted = slices.Clone(m.Counted)
	for i := range m.Counted {
		all = append(all, &m.Counted[i])
	}
	m.Parallel = slices.Clone(m.Parallel)
	for i := range m.Parallel {
		all = append(all, &m.Parallel[i].Start, &m.Parallel[i].KillAt)
	}
	return all
}

// Resume returns the effects that have a restored machine go on: its timer is set, and a start that was under way begins anew.
func (m *Machine) Resume() []Effect {
	m.timer = m.deadline()
	effects := []Effect{SetTimer{m.timer}}
	if m.m.State == Starting && m.m.Phase == NoPhase && m.m.PID == 0 {
		effects = append(effects, Spawn{m.m.Asked})
	}
	if m.m.Phase == AwaitLease {
		effects = append(effects, ClaimLease{})
	}
	if m.m.Phase == AwaitAddresses && m.m.RetryAt.IsZero() {
		effects = append(effects, ClaimAddresses{m.m.Addresses})
	}
	return effects
}

// State returns the current state.
func (m *Machine) State() State { return m.m.State }

// PID returns the pid of the child, 0 when there is none.
func (m *Machine) PID() int { return m.m.PID }

// Ending reports whether the child has been told to end, or is about to be told.
func (m *Machine) Ending() bool { return m.m.State == Stopping || m.m.Overtime }

// WillRestart reports whether an automatic restart is planned.
func (m *Machine) WillRestart() bool { return !m.m.RestartAt.IsZero() && m.forbidden() == nil }

// Spec returns the configuration in force.
func (m *Machine) Spec() *Spec { return m.spec }

// Info returns the process as clients see it. The paths of the log files are not known here.
func (m *Machine) Info() Info {
	info := Info{
		Group:        m.spec.Group,
		Name:         m.spec.Name,
		Program:      m.spec.Program,
		Index:        m.spec.Index,
		State:        m.m.State,
		PID:          m.m.PID,
		Start:        m.m.Start,
		Stop:         m.m.Stop,
		ExitStatus:   m.m.ExitStatus,
		Expected:     m.m.Expected,
		SpawnErr:     m.m.SpawnErr,
		How:          m.m.How,
		Backoff:      m.m.Backoff,
		Killing:      m.m.Killing,
		ShellStatus:  m.m.ShellStatus,
		SpawnErrKind: m.m.SpawnErrKind,
		Left:         m.m.Left != nil,
		Cause:        m.m.Cause,
		Waiting:      m.waiting(),
		Restarts:     m.m.Restarts.Count,
		ExtraArgs:    m.m.ExtraArgs,
		Disabled:     m.m.Disabled,
		NextRun:      m.m.NextRun,
		RunsOn:       m.ownership.RunsOn,
		LastRun:      m.m.LastRun,
		Unhealthy:    m.unhealthy(),
		Rollout:      m.m.Rollout,
	}
	isRestarting := m.m.Again && m.m.Wish == nil
	if info.State.IsRunning() || isRestarting || info.ComesBack(m.spec) {
		info.FlappingUntil = m.m.Restarts.flappingUntil()
	}
	info.Leased = m.ownership.Leased && m.m.PID != 0
	if len(m.m.Parallel) > 0 {
		info.Runs = len(m.m.Parallel) + 1
	}
	info.PendingRun = m.m.PendingRun
	info.PostStop = m.m.Commands[PostStop]
	info.Again = m.m.Again || m.startExpected && (info.State == Stopping || info.State == Stopped)
	info.Needy = m.m.Phase == AwaitNeeds || m.m.Phase == AwaitUsers ||
		(m.m.Phase == AwaitAddresses || m.m.Phase == AwaitLease) && m.m.Missing != ""
	if m.m.Phase == AwaitNeeds || m.m.Phase == AwaitLease {
		info.Culprit = m.m.Culprit
	}
	if info.Needy && info.State == Starting {
		info.WaitKind = m.m.MissingKind
		info.Awaited = m.m.MissingNames
	}
	if info.State == Backoff {
		info.NextRetry = m.m.RetryAt
	}
	return info
}

// Step applies one event at the moment now and returns what has to be done. The error, one of the Err… above, tells why a
// wish was refused. Time must never go backwards from step to step (a time.Time with its monotonic part does not).
func (m *Machine) Step(now time.Time, ev Event) ([]Effect, error) {
	s := &step{Machine: m, now: now, cause: causeOf(ev)}
	if ev.kind() == onTimer {
		m.timer = time.Time{} // it has fired: if it was too early it is set again
	}
	err := table[m.m.State][ev.kind()](s, ev)
	s.keepSchedule()
	s.superviseParallel()
	s.releaseUnused(!m.m.RestartAt.IsZero())
	if at := m.deadline(); !at.Equal(m.timer) {
		m.timer = at
		s.do(SetTimer{at})
	}
	return s.effects, err
}

// deadline returns the moment at which TimerFired has something to do, zero when only other events can.
func (m *Machine) deadline() time.Time {
	at := m.withParallelDeadlines(m.stateEnds())
	if m.m.Held || m.m.Planned || at.IsZero() && m.m.NextRun.IsZero() {
		return at
	}
	if at.IsZero() {
		return m.m.NextRun
	}
	return earlier(m.m.NextRun, at)
}

// stateEnds returns the moment at which time alone changes something about the state.
func (m *Machine) stateEnds() time.Time {
	idle := m.m.Disabled || m.m.Held
	switch m.m.State {
	case Starting:
		switch {
		case m.m.Phase == AwaitAddresses:
			return m.m.RetryAt
		case m.m.PID == 0:
		case m.m.Overtime:
			return earlier(m.m.KillAt, m.m.ReportAt)
		case m.spec.Ready.Kind != NoCheck:
			return m.ends(m.spec.ReadyTimeout)
		default:
			return m.m.Start.Add(Seconds(m.spec.StartSecs))
		}
	case Running:
		if m.m.Overtime {
			return earlier(m.m.KillAt, m.m.ReportAt)
		}
		calm := m.m.Restarts.calmAt()
		if m.spec.TimeLimit > 0 {
			return earlier(calm, m.ends(m.spec.TimeLimit))
		}
		return calm
	case Backoff, Fatal:
		if !idle {
			return m.m.RetryAt
		}
	case Exited:
		if !idle {
			return m.m.RestartAt
		}
	case Stopping:
		return earlier(m.m.KillAt, m.m.ReportAt)
	}
	return time.Time{}
}

// ends returns the moment at which a start or a run has taken too long.
func (m *Machine) ends(limit time.Duration) time.Time {
	if end := m.m.Start.Add(limit); end.After(m.m.Extended) {
		return end
	}
	return m.m.Extended
}

// extend gives the process time until then, if it had less. Once it gets SIGKILL, it has none.
func (m *Machine) extend(until time.Time) {
	if !m.m.KillAt.IsZero() && !m.m.Killing && until.After(m.m.KillAt) {
		m.m.KillAt = until
	}
	if until.After(m.m.Extended) {
		m.m.Extended = until
	}
}

// earlier returns the first of two moments, of which a may not have been set.
func earlier(a, b time.Time) time.Time {
	if !a.IsZero() && a.Before(b) {
		return a
	}
	return b
}

// Question returns what the process is to be asked in its present state, and whether that is about being alive or, before, about being ready.
func (m *Machine) Question() (c Check, alive bool) {
	switch {
	case m.m.State == Running && !m.m.Overtime:
		return m.spec.Alive, true
	case m.m.State == Starting && m.m.PID != 0 && !m.m.Overtime:
		return m.spec.Ready, false
	}
	return Check{}, false
}

// waiting tells what a process waits for that is STARTING, "" when only time has to pass.
func (m *Machine) waiting() string {
	switch {
	case m.m.State != Starting:
	case m.m.Phase == AwaitCommands:
		return Hook(slices.Index(m.m.Commands[:], true)).String()
	case m.m.Phase == AwaitNeeds, m.m.Phase == AwaitLease:
		return m.m.Missing
	case m.m.Phase == AwaitAddresses:
		return cmp.Or(m.m.Missing, "address")
	case m.m.Phase == AwaitPreStart:
		return PreStart.String()
	case m.m.Phase == NoPhase && m.m.PID != 0 && m.m.Status != "" && m.spec.Ready.Kind != NoCheck:
		return m.spec.Ready.String() + " (" + m.m.Status + ")"
	case m.m.Phase == NoPhase && m.m.PID != 0:
		return m.spec.Ready.String()
	}
	return ""
}

// step is one event being applied.
type step struct {
	*Machine
	now     time.Time
	cause   Cause // of the changes; zero when nobody has one
	effects []Effect
}

func (s *step) do(e Effect) { s.effects = append(s.effects, e) }

func (s *step) log(level slog.Level, format string, args ...any) {
	s.do(Log{Level: level, Text: fmt.Sprintf(format, args...)})
}

// setSpawnErr records why a start or a run has failed.
func (s *step) setSpawnErr(kind SpawnErrKind, text string) {
	s.m.SpawnErr = text
	s.m.SpawnErrKind = kind
	if text == "" {
		s.m.SpawnErrKind = ""
	}
}

// setMissing records what a start waits for. An empty text means that it waits for nothing.
func (s *step) setMissing(kind WaitKind, text string, names NameList) {
	s.m.Missing = text
	s.m.MissingKind = kind
	s.m.MissingNames = names
	if text == "" {
		s.m.MissingKind = ""
	}
}

// change enters a state; pid is the child the change is about.
func (s *step) change(to State, pid int) {
	from := s.m.State
	if s.cause != (Cause{}) || from == Running || from.IsStopped() { // else the wish is still being carried out
		s.m.Cause = s.cause
	}
	s.m.State = to
	s.m.Unhealthy = [signs]Unhealthy{}
	s.m.Extended = time.Time{}
	if to.IsStopped() && s.plan != nil {
		s.m.LastRun = Run{
			End:    s.now.Round(0),
			Took:   max(0, s.m.Stop.Sub(s.m.Start)),
			Failed: to != Exited || !s.m.Expected,
		}
	}
	s.releaseUnused(from != Unknown && s.spec.Restarts(s.m.ExitStatus))
	s.do(Changed{Change{From: from, Info: s.Info(), Tries: s.m.Backoff, PID: pid}})
}

// due reports whether a moment was set and has come.
func (s *step) due(t time.Time) bool { return !t.IsZero() && !s.now.Before(t) }

// longest is what a larger number of seconds from a configuration counts as: a hundred years, with which time can still be reckoned.
const longest = 100 * 365 * 24 * 3600

// Seconds returns a number of seconds of a configuration as a duration, which has an end.
func Seconds(n int) time.Duration {
	return time.Duration(max(0, min(int64(n), longest))) * time.Second // an int of 32 bits is shorter
}
