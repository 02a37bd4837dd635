package process

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/process/schedule"
)

// These errors are returned by Machine.Step for a rejected request. A rejected request does not change the
// state, but DoStop still cancels a pending start or restart, and DoStart still reactivates the schedule.
var (
	ErrAlreadyStarted = errors.New("already started")
	ErrNotRunning     = errors.New("not running")
	ErrUnknownState   = errors.New("in an unknown process state")
	ErrDisabled       = errors.New("disabled")
	ErrHeld           = errors.New("starts are held back")
)

// A program that ran for less than quickRun is restarted no sooner than restartPause after its last start. This
// only affects programs with startsecs=0, which could otherwise be forked in a tight loop. Supervisor behaves
// similarly, because it polls once per second.
const (
	quickRun     = 250 * time.Millisecond
	restartPause = time.Second
)

// reportPeriod is the interval between "waiting for p to stop" log lines. minKillInterval is the minimum time
// between two SIGKILLs.
const (
	reportPeriod    = 2 * time.Second
	minKillInterval = time.Second
)

// Snapshot is the persistent state of a Machine. It can be encoded as JSON and passed to Restore in another
// daemon process. Fields that also exist in Info are documented there.
type Snapshot struct {
	State      State     `json:"state"`
	PID        int       `json:"pid,omitempty"`
	Start      time.Time `json:"start,omitzero"`
	Stop       time.Time `json:"stop,omitzero"`
	ExitStatus int       `json:"exit_status,omitempty"`
	Expected   bool      `json:"expected,omitempty"`
	ExitText   string    `json:"how,omitempty"`
	SpawnErr   string    `json:"spawn_err,omitempty"`
	Backoff    int       `json:"backoff,omitempty"`
	Killing    bool      `json:"killing,omitempty"`

	// These fields classify ExitText, SpawnErr and Missing.
	ShellStatus  int          `json:"shell_status,omitempty"`
	SpawnErrKind SpawnErrKind `json:"spawn_err_kind,omitempty"`
	MissingKind  WaitKind     `json:"missing_kind,omitempty"`
	MissingNames NameList     `json:"missing_names,omitempty"`

	Phase Phase `json:"phase,omitempty"`
	// IsRequested is true if the current start was requested, and false for an automatic restart.
	IsRequested bool `json:"asked,omitempty"`
	// StartAgain is true if a STOPPING process will be started again after its child exits.
	StartAgain bool `json:"again,omitempty"`
	// PendingStart is the start request that arrived while the process was STOPPING, or nil.
	PendingStart *DoStart `json:"wish,omitempty"`
	// Hung is true if the process is being restarted because it failed a health check.
	Hung bool `json:"hung,omitempty"`
	// Missing describes the dependencies, lease or IP address that a STARTING process waits for.
	Missing string `json:"missing,omitempty"`
	// BlockedBy names the dependency that will not become ready without user action.
	BlockedBy string `json:"culprit,omitempty"`
	// ReadyError is the error of the latest ready check, or "" if the check passed.
	ReadyError string `json:"answer,omitempty"`
	// AwaitsPage is true from the success of the ready check until PageChecked, or the next change of state.
	AwaitsPage bool `json:"awaits_page,omitempty"`
	Gate       Gate `json:"gate,omitzero"`
	// Status is the text that the program reported through sd_notify (STATUS=).
	Status string `json:"status,omitempty"`
	// RunningHooks records which hook commands are currently running.
	RunningHooks [HookKinds]bool `json:"commands"`
	// Delay is the latest restart delay, without jitter.
	Delay time.Duration `json:"delay,omitempty"`
	// CountedRestarts holds the times of the automatic restarts that count towards restart_limit.
	CountedRestarts []time.Time `json:"counted,omitempty"`
	FatalRetries    int         `json:"fatal_retries,omitempty"`
	// AwaitsTree is true from a TreeStopping event until the exit is reported.
	AwaitsTree bool `json:"awaits_tree,omitempty"`

	// RetryAt is the time of the next attempt in BACKOFF, in FATAL, or while an IP address is in use.
	// In STOPPING, it is the end of the stop delay of a replica.
	RetryAt time.Time `json:"retry_at,omitzero"`
	// DrainUntil is when a STOPPING replica with a domain gives up waiting for its requests.
	DrainUntil time.Time `json:"drain_until,omitzero"`
	// IsDrained is true if the current stop of such a replica does not wait for requests any more.
	IsDrained bool `json:"drained,omitempty"`
	// RestartAt is the time of the automatic restart of an EXITED process, or zero if there is none.
	RestartAt time.Time `json:"restart_at,omitzero"`
	// KillAt is the time of the next SIGKILL for a child that is being stopped.
	KillAt time.Time `json:"kill_at,omitzero"`
	// ReportAt is the time of the next "waiting for p to stop" log line.
	ReportAt time.Time `json:"report_at,omitzero"`

	// NextRun is the wall-clock time of the next scheduled run, or zero if no schedule is active.
	NextRun time.Time `json:"next_run,omitzero"`
	// Due is the scheduled time of the current run in Unix seconds, or 0 if a user started the run.
	Due int64 `json:"due,omitempty"`
	// Planned is true while the daemon is still starting. NextRun is then shown to users, but does not trigger
	// a run yet.
	Planned bool `json:"planned,omitempty"`
	// RunQueued is true if another scheduled run starts as soon as the current run ends.
	RunQueued bool `json:"run_waits,omitempty"`
	// LastRun is the result of the last run of a scheduled process.
	LastRun Run `json:"last_run,omitzero"`
	// Extended is the deadline that the program requested through sd_notify (EXTEND_TIMEOUT_USEC=).
	Extended time.Time `json:"extended,omitzero"`
	// Overtime is true while the child is being stopped because of ready_timeout (in STARTING) or time_limit
	// (in RUNNING).
	Overtime bool `json:"overtime,omitempty"`

	// PendingRun is the latest due time, in Unix seconds, whose run the cluster has not finished.
	PendingRun int64    `json:"pending_run,omitempty"`
	Outcome    Outcome  `json:"outcome,omitzero"`
	Open       OpenRuns `json:"open_runs,omitzero"`
	Overrun    Overrun  `json:"overrun,omitzero"`
	// Delayed is the due time, in Unix seconds, that was last found to be delayed. It is 0 once that delay is over.
	Delayed int64 `json:"delayed,omitempty"`

	// Parallel lists the additional runs of a job with overlap=allow, oldest first.
	Parallel []ParallelRun `json:"parallel,omitempty"`

	// Unhealthy holds the current failure of each health check of a RUNNING process, indexed by Sign.
	Unhealthy [signCount]Unhealthy `json:"unhealthy,omitzero"`

	// AdoptedRules holds the stop options of a child adopted from a killed daemon. It is nil for other
	// children.
	AdoptedRules *StopRules `json:"left,omitempty"`
	// IsDiscarded is true from the adoption of a child that is not kept until the next start.
	IsDiscarded bool `json:"discarded,omitempty"`
	// IsStoppedAfterFailure is as in Info.
	IsStoppedAfterFailure bool `json:"stopped_after_failure,omitempty"`

	// Addresses lists the IP addresses that the process has claimed and not yet released.
	Addresses []Address `json:"addresses,omitempty"`
	// Moved is true if the current start is a failover from a lost node.
	Moved bool `json:"moved,omitempty"`

	Disabled  bool   `json:"disabled,omitempty"`
	Held      bool   `json:"held,omitempty"`
	ExtraArgs string `json:"extra_args,omitempty"`
	// OptOuts overrides the field of the spec, because it can change while the process runs.
	OptOuts OptOuts `json:"opt_outs,omitzero"`

	Restarts Restarts `json:"restarts,omitzero"`
	Cause    Cause    `json:"cause,omitzero"`
	Rollout  Rollout  `json:"rollout,omitzero"`
}

// Machine is the state machine of one process. It follows Supervisor's rules and is not safe for concurrent
// use.
//
// A Machine never reads the clock or acts on the system. Its owner passes each event to Step and executes the
// returned effects in order. The time passed to Step must never decrease.
//
// These invariants hold between steps:
//
//   - A process has at most one child. Further runs of a job with overlap=allow are tracked separately, and the
//     process only reaches a stopped state after all of them have exited.
//   - RUNNING and STOPPING always have a child; STOPPED, BACKOFF, EXITED and FATAL never do. STARTING has no
//     child
//     until the spawn, and UNKNOWN keeps the child that could not be signalled.
//   - The phase is NoPhase unless a start or a stop is waiting for something.
//   - There is one timer. Step emits SetTimer whenever the earliest deadline changes.
//   - No new start begins while the process is disabled or the daemon is shutting down.
//   - A new start does not proceed until the hooks of the previous run have exited.
//   - Every step that changes the state emits a Changed effect.
type Machine struct {
	// spec is the configuration in effect. For an adopted child, it includes the stop options saved with that
	// child.
	spec *Spec
	// specAfterAdopted replaces spec when the adopted child exits. It is nil if there is no adopted child.
	specAfterAdopted *Spec
	// nextSpec replaces spec when a start begins. It may be nil.
	nextSpec *Spec
	// deployed is the version of an app's job whose schedule applies since deployedAt. It is nil before any deploy.
	deployed   *Spec
	deployedAt time.Time
	// inheritedRun is the next run time of the former job that was passed to Inherit. It applies until the schedule
	// begins.
	inheritedRun time.Time
	// plan is the parsed schedule, or nil if the process has none.
	plan      *schedule.Schedule
	m         Snapshot
	ownership Ownership
	timer     time.Time // timer is the time of the last SetTimer effect.

	// startExpected is the value of the last ExpectStart event. The next start clears it.
	startExpected bool
	// followedJob is the cluster-wide job state that followClusterJob saw last.
	followedJob ClusterJob
	// reportedAhead is the last due time of a wrong clock that runClusterJob has reported.
	reportedAhead int64
	// clusterZone is the value of ClusterJob.Zone with which plan was parsed.
	clusterZone schedule.HostZone
	pastRuns    pastRuns
}

// NewMachine returns the machine of a process that was never started.
func NewMachine(spec *Spec) *Machine {
	m := &Machine{m: Snapshot{OptOuts: spec.OptOuts}}
	m.setSpec(spec)
	return m
}

// Restore returns a machine that continues from a saved snapshot. The caller must then call Resume to set the
// timer.
func Restore(spec *Spec, saved Snapshot, now time.Time) *Machine {
	for _, t := range saved.times() {
		if !t.IsZero() {
			*t = now.Add(t.Sub(now)) // Attach a monotonic clock reading of this daemon process.
		}
	}
	m := &Machine{m: saved}
	m.setSpec(spec)
	m.assumeRunsBefore(saved.NextRun)
	return m
}

// setSpec sets the configuration. An adopted child keeps the stop options that it was started with.
func (m *Machine) setSpec(spec *Spec) {
	if m.spec == nil || m.deployed == nil && !m.spec.hasSameTimes(spec.Job) {
		m.setPlan(spec.Job)
	}
	spec = spec.withOptOuts(m.m.OptOuts)
	m.spec = spec
	m.specAfterAdopted = nil
	if m.m.AdoptedRules != nil {
		m.spec, m.specAfterAdopted = m.m.AdoptedRules.With(spec), spec
	}
}

// Save returns a snapshot of the machine. Its times are converted to wall-clock times, which are valid in
// another daemon process.
func (m *Machine) Save(now time.Time) Snapshot {
	saved := m.m
	for _, t := range saved.times() {
		if !t.IsZero() {
			*t = now.Round(0).Add(t.Sub(now)) // The wall clock may have jumped since t was recorded.
		}
	}
	return saved
}

// times returns pointers to the times that Save and Restore convert. It clones the slices first, so that writes
// through the pointers do not affect other copies of the snapshot.
func (m *Snapshot) times() []*time.Time {
	all := []*time.Time{&m.Start, &m.Stop, &m.RetryAt, &m.RestartAt, &m.KillAt, &m.ReportAt, &m.Extended, &m.DrainUntil}
	all = append(all, &m.Overrun.Since)
	for i := range m.Restarts.Latest {
		all = append(all, &m.Restarts.Latest[i])
	}
	for i := range m.Unhealthy {
		all = append(all, &m.Unhealthy[i].Since)
	}
	m.CountedRestarts = slices.Clone(m.CountedRestarts)
	for i := range m.CountedRestarts {
		all = append(all, &m.CountedRestarts[i])
	}
	m.Parallel = slices.Clone(m.Parallel)
	for i := range m.Parallel {
		all = append(all, &m.Parallel[i].Start, &m.Parallel[i].KillAt)
	}
	return all
}

// Resume returns the effects that a restored machine needs to continue: it sets the timer and repeats any
// spawn, lease or address request that was in progress.
func (m *Machine) Resume() []Effect {
	m.timer = m.deadline()
	effects := []Effect{SetTimer{At: m.timer}}
	if m.m.State == Starting && m.m.Phase == NoPhase && m.m.PID == 0 {
		effects = append(effects, Spawn{Asked: m.m.IsRequested})
	}
	if m.m.Phase == AwaitLease {
		effects = append(effects, ClaimLease{})
	}
	if m.m.Phase == AwaitAddresses && m.m.RetryAt.IsZero() {
		effects = append(effects, ClaimAddresses{Addresses: m.m.Addresses})
	}
	return effects
}

// State returns the current state.
func (m *Machine) State() State { return m.m.State }

// PID returns the pid of the child, 0 when there is none.
func (m *Machine) PID() int { return m.m.PID }

// IsStopping reports whether the child is being stopped, on request or because of a timeout.
func (m *Machine) IsStopping() bool { return m.m.State == Stopping || m.m.Overtime }

// WillRestart reports whether an automatic restart is planned.
func (m *Machine) WillRestart() bool { return !m.m.RestartAt.IsZero() && m.checkStartAllowed() == nil }

// Spec returns the configuration in force.
func (m *Machine) Spec() *Spec { return m.spec }

// SetNextSpec sets the configuration of all starts that begin from now on. A current run keeps its configuration.
func (m *Machine) SetNextSpec(spec *Spec) { m.nextSpec = spec }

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
		How:          m.m.ExitText,
		Backoff:      m.m.Backoff,
		Killing:      m.m.Killing,
		ShellStatus:  m.m.ShellStatus,
		SpawnErrKind: m.m.SpawnErrKind,
		Left:         m.m.AdoptedRules != nil,
		Cause:        m.m.Cause,
		Waiting:      m.waitingFor(),
		Restarts:     m.m.Restarts.Count,
		Repairs:      m.m.Restarts.Repairs,
		ExtraArgs:    m.m.ExtraArgs,
		Disabled:     m.m.Disabled,
		NextRun:      m.m.NextRun,
		RunsOn:       m.ownership.RunsOn,
		LastRun:      m.m.LastRun,
		Outcome:      m.m.Outcome,
		Unhealthy:    m.unhealthy(),
		IsUnready:    m.isUnready(),
		Gate:         m.m.Gate,
		Rollout:      m.m.Rollout,
	}
	isRestarting := m.m.StartAgain && m.m.PendingStart == nil
	if info.State.IsRunning() || isRestarting || info.WillRestart(m.spec) {
		info.FlappingUntil = FlappingUntil(m.m.Restarts.Latest[:], m.spec.IsInApp())
	}
	info.Leased = m.ownership.Leased && m.m.PID != 0
	if len(m.m.Parallel) > 0 {
		info.Runs = len(m.m.Parallel) + 1
	}
	info.IsExiting = m.isExiting()
	info.IsDiscarded = m.m.IsDiscarded && (info.State == Stopping || info.State == Stopped)
	info.IsStoppedAfterFailure = m.m.IsStoppedAfterFailure
	info.FatalRetries = m.m.FatalRetries
	info.StaysDown = m.spec.Replica != nil &&
		(info.State == Exited && m.m.RestartAt.IsZero() || info.State == Fatal && m.m.RetryAt.IsZero())
	info.PendingRun = m.m.PendingRun
	info.DelayedRun = m.delayedRun()
	if m.m.Open.Fault != "" {
		info.UnreportedMiss = m.m.Open.First.Unix()
	}
	info.Version = m.spec.App.Version
	info.IsRejoining = m.ownership.IsRejoining
	if m.ownership.Paused {
		info.PausedRun = m.m.NextRun
		info.NextRun = time.Time{}
	}
	info.PostStop = m.m.RunningHooks[PostStop]
	info.Again = m.m.StartAgain || m.startExpected && (info.State == Stopping || info.State == Stopped)
	info.Needy = m.m.Phase == AwaitDependencies || m.m.Phase == AwaitDependents ||
		(m.m.Phase == AwaitAddresses || m.m.Phase == AwaitLease) && m.m.Missing != ""
	if m.m.Phase == AwaitDependencies || m.m.Phase == AwaitLease {
		info.Culprit = m.m.BlockedBy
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

// Step applies one event at the time now, and returns the effects that the owner must execute. The error, such
// as ErrAlreadyStarted, says why a request was rejected. The time must never decrease between calls; values
// from time.Now guarantee that.
func (m *Machine) Step(now time.Time, ev Event) ([]Effect, error) {
	s := &step{Machine: m, now: now, cause: causeOf(ev)}
	if ev.kind() == onTimer {
		// Forget the timer that has fired, so that it is set again if it fired too early.
		m.timer = time.Time{}
	}
	s.followDeploy()
	s.followClusterZone()
	err := m.actionFor(ev.kind())(s, ev)
	s.runDueSchedule()
	s.skipPastRuns()
	s.superviseParallel()
	s.releaseUnused(!m.m.RestartAt.IsZero())
	if at := m.deadline(); !at.Equal(m.timer) {
		m.timer = at
		s.emit(SetTimer{At: at})
	}
	return s.effects, err
}

// deadline returns the next time at which the machine needs a TimerFired event, or zero if it needs none.
func (m *Machine) deadline() time.Time {
	at := m.withParallelDeadlines(m.stateDeadline())
	if m.m.Held || m.m.Planned || at.IsZero() && m.m.NextRun.IsZero() {
		return at
	}
	if open := m.openRunsDeadline(); !open.IsZero() {
		at = earlier(at, open)
	}
	if at.IsZero() {
		return m.nextRunDeadline()
	}
	return earlier(m.nextRunDeadline(), at)
}

// stateDeadline returns the next timeout of the current state, or zero if there is none.
func (m *Machine) stateDeadline() time.Time {
	if m.isExiting() {
		return time.Time{}
	}
	idle := m.m.Disabled || m.m.Held
	switch m.m.State {
	case Starting:
		switch {
		case m.m.Phase == AwaitAddresses:
			return m.m.RetryAt
		case m.m.PID == 0:
		case m.m.Overtime:
			return earlier(m.m.KillAt, m.m.ReportAt)
		case m.AwaitsPage():
		case m.spec.Ready.Kind != NoCheck:
			return m.extendedDeadline(m.spec.readyLimit())
		default:
			return m.m.Start.Add(Seconds(m.spec.StartSecs))
		}
	case Running:
		if m.m.Overtime {
			return earlier(m.m.KillAt, m.m.ReportAt)
		}
		calm := m.m.Restarts.stableAt()
		if m.spec.TimeLimit > 0 {
			return earlier(calm, m.extendedDeadline(m.spec.TimeLimit))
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
		if m.m.Phase == AwaitClients && m.mayHaveRequests() {
			return m.m.DrainUntil
		}
		if m.m.Phase == AwaitClients {
			return m.m.RetryAt
		}
		return earlier(m.m.KillAt, m.m.ReportAt)
	}
	return time.Time{}
}

// extendedDeadline returns the start time plus limit, or the later deadline that the program has requested.
func (m *Machine) extendedDeadline(limit time.Duration) time.Time {
	if end := m.m.Start.Add(limit); end.After(m.m.Extended) {
		return end
	}
	return m.m.Extended
}

// extend postpones the start, run and stop deadlines to until, if they are earlier. It cannot postpone SIGKILL
// once one was sent.
func (m *Machine) extend(until time.Time) {
	if !m.m.KillAt.IsZero() && !m.m.Killing && until.After(m.m.KillAt) {
		m.m.KillAt = until
	}
	if until.After(m.m.Extended) {
		m.m.Extended = until
	}
}

// earlier returns the earlier of two times. If a is zero, it returns b.
func earlier(a, b time.Time) time.Time {
	if !a.IsZero() && a.Before(b) {
		return a
	}
	return b
}

// CurrentCheck returns the check to run in the current state: the HealthCheck in RUNNING, the alive_check while a
// stop waits for requests, or the ready check in STARTING. The result alive is true for the first two.
func (m *Machine) CurrentCheck() (c Check, alive bool) {
	switch {
	case m.m.State == Running && !m.m.Overtime:
		return m.spec.HealthCheck().Check, true
	case m.AwaitsRequests():
		return m.spec.Alive, true
	case m.m.State == Starting && m.m.PID != 0 && !m.m.Overtime && !m.AwaitsPage():
		return m.spec.Ready, false
	}
	return Check{}, false
}

// waitingFor describes what a STARTING process waits for. It returns "" if the process only waits for
// startsecs.
func (m *Machine) waitingFor() string {
	switch {
	case m.m.State != Starting:
	case m.m.Phase == AwaitHooks:
		return Hook(slices.Index(m.m.RunningHooks[:], true)).String()
	case m.m.Phase == AwaitDependencies, m.m.Phase == AwaitLease:
		return m.m.Missing
	case m.m.Phase == AwaitAddresses:
		return cmp.Or(m.m.Missing, "address")
	case m.m.Phase == AwaitPreStart:
		return PreStart.String()
	case m.AwaitsPage():
		return m.spec.MainEntry().URL()
	case m.m.Phase == NoPhase && m.m.PID != 0 && m.m.Status != "" && m.spec.Ready.Kind != NoCheck:
		return m.spec.Ready.String() + " (" + m.m.Status + ")"
	case m.m.Phase == NoPhase && m.m.PID != 0:
		return m.spec.Ready.String()
	}
	return ""
}

// maxSeconds caps configured durations at 100 years, so that time arithmetic cannot overflow.
const maxSeconds = 100 * 365 * 24 * 3600

// Seconds converts a configured number of seconds to a duration between zero and 100 years.
func Seconds(n int) time.Duration {
	return time.Duration(max(0, min(int64(n), maxSeconds))) * time.Second // maxSeconds does not fit a 32-bit int.
}
