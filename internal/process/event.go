package process

import (
	"syscall"
	"time"

	"github.com/supvisors/supvisors/internal/lib/caller"
)

// Event is an input of a Machine: a request, a report about the child process, the timer, or a changed setting.
type Event interface{ kind() kind }

type (
	// DoStart is a start request from a user or the cluster. A process that is STOPPING is started after it has
	// stopped. Needed is true if the process is only started as a dependency of another process.
	DoStart struct {
		For    Cause `json:"for,omitzero"`
		Needed bool  `json:"needed,omitempty"`
		// Moved is true for a failover from a lost node, which may still hold the IP addresses of the process.
		Moved bool `json:"moved,omitempty"`
	}
	// DoAutoStart is sent when the daemon starts. It starts a process that was never started, if starts are
	// allowed.
	DoAutoStart struct{}
	// DoSchedule activates the schedule of the process, if it has one. Due is the next run that the previous
	// daemon had planned, or zero if that is unknown.
	DoSchedule struct{ Due time.Time }
	// PlanSchedule computes the next run for display while the daemon is still starting. No run starts until
	// DoSchedule or DoStart activates the schedule.
	PlanSchedule struct{ Due time.Time }
	// DoRun starts a scheduled run. The machine generates this event itself; the cluster also sends it to
	// repeat a run that a lost node did not finish. Due is the scheduled time in Unix seconds.
	DoRun struct{ Due int64 }
	// ClockSet reports that the wall clock jumped. By is negative if the clock was set back.
	ClockSet struct{ By time.Duration }
	// DoStop is a stop request. If Hold is true, the child is not signalled until UsersStopped reports that the
	// dependent processes have stopped.
	DoStop struct {
		Hold bool
		For  Cause
		// KeepSchedule limits the stop of a job to its current run.
		KeepSchedule bool
		// PrecedesStart is true if the stop is the first half of a restart.
		PrecedesStart bool
	}
	// DoRestart stops the process and starts it again, for the reason in Why. It is ignored if there is no
	// child.
	DoRestart struct {
		Why  string
		Hold bool // Hold waits for dependent processes to stop first, as in DoStop.
		By   caller.Caller
		// Kind classifies Why. The default is ReasonOther, which does not count as an automatic restart.
		Kind caller.ReasonKind
	}
	// DoGiveUp ends the attempts to start a process in BACKOFF, when the daemon shuts down.
	DoGiveUp struct{}
	// DoFail makes a stopped process FATAL because a requested start cannot even be attempted. An example is a
	// call of Supvisors' start_args for a program whose executable is missing.
	DoFail struct{ Reason string }
	// DoSignal is a request to send the child a signal without stopping the process.
	DoSignal struct{ Signal syscall.Signal }

	// ChildSpawned is the response to the Spawn effect if the child process was created.
	ChildSpawned struct{ PID int }
	// ChildSpawnedLate replaces ChildSpawned if slow file I/O delayed the spawn. At becomes the start time of
	// the process.
	ChildSpawnedLate struct {
		PID int
		At  time.Time
	}
	// ChildNotSpawned is the response to the Spawn effect if the spawn failed. Reason uses Supervisor's
	// wording. An empty Kind means SpawnErrOther.
	ChildNotSpawned struct {
		Reason string
		Kind   SpawnErrKind
	}
	// ChildExited reports that the child process has exited and was reaped.
	ChildExited struct {
		Status syscall.WaitStatus
		// Why explains why exec failed. It is empty if exec succeeded or the result is unknown.
		Why string
		// Ago is the time since the child was reaped.
		Ago time.Duration
		// IsFenced is true if the child was killed because its lease had ended.
		IsFenced bool
	}
	// SignalRefused reports that the kernel rejected the signal of a Kill effect. It is not sent if the child
	// had merely exited.
	SignalRefused struct{ Reason string }

	// NeedsChecked is the response to the CheckNeeds effect. Missing lists the unsatisfied dependencies, as in
	// "db (BACKOFF)", and is empty if there are none. Culprit names a dependency that will not become ready
	// without user action, if there is one.
	NeedsChecked struct {
		Missing, Culprit string
		Names            NameList // Names holds the names of the dependencies in Missing.
	}
	// LeaseChecked is the response to the ClaimLease effect, and is sent again whenever the lease status
	// changes. The zero value lets the process run. Missing says what the process must wait for, and Culprit is
	// set if the wait may be long. Refusal says why the process must not run on this node.
	LeaseChecked struct {
		Missing, Culprit, Refusal string
		Kind                      WaitKind // Kind classifies Missing. The default is WaitForLease.
		// CheckFailure says why the takeover_check has failed. The other fields are then empty.
		CheckFailure string
	}
	// AddressesClaimed is the response to the ClaimAddresses effect. Err is empty if the node holds all
	// addresses. If another host uses an address, InUse names the address and the host: "10.0.0.50, in use by
	// 52:54:00:12:34:56".
	AddressesClaimed struct{ Err, InUse string }
	// UsersStopped reports that the dependents of the process have stopped.
	UsersStopped struct{}
	// HookEnded reports that the command of a RunHook effect has exited. Err is empty if the command succeeded.
	HookEnded struct {
		Hook Hook
		Err  string
	}
	// ReadyChecked reports the result of the ready check. Err is empty if the process is ready.
	ReadyChecked struct {
		Err string
		// IsSkipped is true if Err says why the daemon could not perform the check.
		IsSkipped bool
	}
	// PageAwaited reports that the ready check has passed, but keeps the process STARTING until PageChecked.
	PageAwaited struct{}
	// PageChecked ends the wait for the page of a replica. The start fails unless Err is empty. For a RUNNING replica,
	// the event only updates the Gate.
	PageChecked struct {
		Gate Gate
		Err  string
	}
	// NotAlive reports that the process failed its alive check too often, or sent no watchdog message within
	// watchdog_secs.
	NotAlive struct {
		Sign Sign
		Why  string
	}
	// Alive reports that the process passed the health check identified by Sign.
	Alive struct{ Sign Sign }

	// TimerFired reports that the time of the last SetTimer effect has come. An early or late event is
	// harmless.
	TimerFired struct{}

	// SetDisabled forbids or allows starts (Supvisors' disable and enable).
	SetDisabled struct{ On bool }
	// SetHeld forbids or allows starts while the daemon shuts down.
	SetHeld struct{ On bool }
	// ExpectStart says whether the owner of the machine plans to start the process, or its replacement, after a
	// stop. The flag only affects Info.Again. The next start clears the flag, and snapshots do not include it.
	ExpectStart struct{ On bool }
	// SetExtraArgs replaces the arguments that are added to the command line (Supvisors' start_args).
	SetExtraArgs struct{ Args string }
	// SetStatus stores the status text that the program reports through sd_notify (STATUS=).
	SetStatus struct{ Text string }
	// ExtendTime extends the current start, run or stop timeout to at least By from now. The program requests
	// this through sd_notify (EXTEND_TIMEOUT_USEC=).
	ExtendTime struct{ By time.Duration }
	// SetSpec replaces the configuration. A start or stop in progress continues with the new values.
	SetSpec struct{ Spec *Spec }
)

// kind selects the column of the transition table that handles an event.
type kind int

const (
	onStart kind = iota
	onAutoStart
	onStop
	onGiveUp
	onFail
	onSignal
	onSpawned
	onNotSpawned
	onExited
	onRefused
	onDependencies
	onAddresses
	onDependents
	onHook
	onReady
	onNotAlive
	onAlive
	onRestart
	onTimer
	onRun
	onSetting
	kindCount // kindCount is the number of event kinds.
)

func (DoStart) kind() kind          { return onStart }
func (DoAutoStart) kind() kind      { return onAutoStart }
func (DoStop) kind() kind           { return onStop }
func (DoGiveUp) kind() kind         { return onGiveUp }
func (DoFail) kind() kind           { return onFail }
func (DoSignal) kind() kind         { return onSignal }
func (ChildSpawned) kind() kind     { return onSpawned }
func (ChildSpawnedLate) kind() kind { return onSpawned }
func (ChildNotSpawned) kind() kind  { return onNotSpawned }
func (ChildExited) kind() kind      { return onExited }
func (SignalRefused) kind() kind    { return onRefused }
func (NeedsChecked) kind() kind     { return onDependencies }
func (LeaseChecked) kind() kind     { return onDependencies }
func (AddressesClaimed) kind() kind { return onAddresses }
func (UsersStopped) kind() kind     { return onDependents }
func (HookEnded) kind() kind        { return onHook }
func (ReadyChecked) kind() kind     { return onReady }
func (PageAwaited) kind() kind      { return onReady }
func (PageChecked) kind() kind      { return onReady }
func (NotAlive) kind() kind         { return onNotAlive }
func (Alive) kind() kind            { return onAlive }
func (DoRestart) kind() kind        { return onRestart }
func (TimerFired) kind() kind       { return onTimer }
func (DoRun) kind() kind            { return onRun }
func (DoSchedule) kind() kind       { return onSetting }
func (PlanSchedule) kind() kind     { return onSetting }
func (ClockSet) kind() kind         { return onSetting }
func (SetStatus) kind() kind        { return onSetting }
func (ExtendTime) kind() kind       { return onSetting }
func (SetDisabled) kind() kind      { return onSetting }
func (SetHeld) kind() kind          { return onSetting }
func (ExpectStart) kind() kind      { return onSetting }
func (SetExtraArgs) kind() kind     { return onSetting }
func (SetSpec) kind() kind          { return onSetting }
