package process

import (
	"syscall"
	"time"

	"github.com/supvisors/supvisors/internal/caller"
)

// Event is something that happens to a process: a request, news of its child, the timer, or a changed setting.
type Event interface{ kind() kind }

type (
	// DoStart is the wish of a user or of the cluster to start the process. One that is being stopped is started after
	// that. With Needed, it is wanted for another one that is started.
	DoStart struct {
		For    Cause `json:"for,omitzero"`
		Needed bool  `json:"needed,omitempty"`
		Moved  bool  `json:"moved,omitempty"` // from a lost node, which may still have its addresses
	}
	// DoAutoStart is the start of the daemon: it starts a process that was never started and is not held back.
	DoAutoStart struct{}
	// DoSchedule has the process run by its schedule from now on, if it has one. Due is when a daemon before this one would have run it next, or zero if
	// that is unknown.
	DoSchedule struct{ Due time.Time }
	// PlanSchedule shows the next run before the daemon has started: nothing runs by the schedule until DoSchedule, or a start.
	PlanSchedule struct{ Due time.Time }
	// DoRun is the wish of the schedule to start the process. It comes from the machine itself, or for a run that a lost node has not finished. Due is its Unix time.
	DoRun struct{ Due int64 }
	// ClockSet tells that the wall clock was set, by how much; back if that is negative.
	ClockSet struct{ By time.Duration }
	// DoStop is the wish to stop the process. With Hold, it is not signalled before UsersStopped: its dependents are stopped first.
	DoStop struct {
		Hold bool
		For  Cause
		// KeepSchedule limits the stop of a job to its current run.
		KeepSchedule bool
	}
	// DoRestart has the process stop and be started again, for this reason. One that has no child is left alone.
	DoRestart struct {
		Why  string
		Hold bool // see DoStop.Hold
		By   caller.Caller
		Kind caller.ReasonKind // classifies Why; the default is ReasonOther, which does not count as a restart
	}
	// DoGiveUp ends the attempts to start a process in BACKOFF, when the daemon shuts down.
	DoGiveUp struct{}
	// DoFail tells that a start was asked for which cannot even be tried, for this reason: a process that is down becomes FATAL
	// (Supvisors' start_args of a program that is not there).
	DoFail struct{ Reason string }
	// DoSignal is the wish to send the child a signal that is not meant to stop it.
	DoSignal struct{ Signal syscall.Signal }

	// ChildSpawned answers the effect Spawn: the child runs.
	ChildSpawned struct{ PID int }
	// ChildSpawnedLate replaces ChildSpawned if the files of the start were slow. The run counts from At.
	ChildSpawnedLate struct {
		PID int
		At  time.Time
	}
	// ChildNotSpawned answers the effect Spawn: there is no child, for this reason (in Supervisor's words).
	ChildNotSpawned struct{ Reason string }
	// ChildExited tells that the child was reaped.
	ChildExited struct {
		Status syscall.WaitStatus
		Why    string // it never became its program; "" when it did, or if that is unknown
		// Ago is the time since the child was reaped.
		Ago time.Duration
	}
	// SignalRefused tells that the kernel refused the signal of the effect Kill, for another reason than that the child has
	// just gone.
	SignalRefused struct{ Reason string }

	// NeedsChecked answers the effect CheckNeeds: what is missing, "db (BACKOFF)", or "" when nothing is. Culprit is what will not get there by
	// itself, "" for nothing.
	NeedsChecked struct {
		Missing, Culprit string
		Names            NameList // the dependencies that Missing lists
	}
	// LeaseChecked answers the effect ClaimLease, and comes again when the answer changes. The zero value lets the process run. Missing is what it has to
	// wait for, and Culprit is set if that may take long. Refusal says why it must not run here.
	LeaseChecked struct {
		Missing, Culprit, Refusal string
		Kind                      WaitKind // classifies Missing; the default is WaitForLease
		// CheckFailure says why the takeover_check has failed. The other fields are then empty.
		CheckFailure string
	}
	// AddressesClaimed answers the effect ClaimAddresses. Err is "" if the node has all addresses. If another host has one, InUse names both:
	// "10.0.0.50, in use by 52:54:00:12:34:56".
	AddressesClaimed struct{ Err, InUse string }
	// UsersStopped reports that the dependents of the process have stopped.
	UsersStopped struct{}
	// HookEnded tells that the command of the effect RunHook has ended; Err is "" when it has done its work.
	HookEnded struct {
		Hook Hook
		Err  string
	}
	// ReadyChecked is an answer to the ready check; Err is "" when the process is ready.
	ReadyChecked struct{ Err string }
	// NotAlive tells that the process has failed its alive check too often, or has been silent for longer than watchdog_secs.
	NotAlive struct {
		Sign Sign
		Why  string
	}
	// Alive tells that the process shows this sign of life.
	Alive struct{ Sign Sign }

	// TimerFired tells that the time of the last SetTimer has come. One that comes too early, or late, is harmless.
	TimerFired struct{}

	// SetDisabled forbids or allows starts (Supvisors' disable and enable).
	SetDisabled struct{ On bool }
	// SetHeld forbids or allows starts while the daemon shuts down.
	SetHeld struct{ On bool }
	// ExpectStart says whether the owner of the machine will start the process, or one that replaces it, after a stop.
	// It only sets Info.Again. The next start clears it, and it is not saved.
	ExpectStart struct{ On bool }
	// SetExtraArgs replaces the arguments that are added to the command line (Supvisors' start_args).
	SetExtraArgs struct{ Args string }
	// SetStatus is what the process says of itself (STATUS= of sd_notify).
	SetStatus struct{ Text string }
	// ExtendTime is the wish of the process for more time, from now on: to get ready, to run, or to stop (EXTEND_TIMEOUT_USEC= of sd_notify).
	ExtendTime struct{ By time.Duration }
	// SetSpec replaces the configuration; what is under way goes on with the new values.
	SetSpec struct{ Spec *Spec }
)

// kind is the column of an event in the table.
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
	onNeeds
	onAddresses
	onUsers
	onHook
	onReady
	onNotAlive
	onAlive
	onRestart
	onTimer
	onRun
	onSetting
	kinds // how many there are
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
func (NeedsChecked) kind() kind     { return onNeeds }
func (LeaseChecked) kind() kind     { return onNeeds }
func (AddressesClaimed) kind() kind { return onAddresses }
func (UsersStopped) kind() kind     { return onUsers }
func (HookEnded) kind() kind        { return onHook }
func (ReadyChecked) kind() kind     { return onReady }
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
