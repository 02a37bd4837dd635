package process

import (
	"log/slog"
	"syscall"
	"time"
)

// LevelCritical is Supervisor's log level CRIT.
const LevelCritical = slog.Level(12)

// Effect is what the owner of a Machine has to do after a step, in order.
type Effect interface{ effect() }

type (
	// Spawn asks for a child. The answer, ChildSpawned or ChildNotSpawned, is the next event of the machine. Asked tells whether the start was requested.
	// Otherwise it is an automatic restart.
	Spawn struct{ Asked bool }
	// CheckNeeds asks whether all is there that the process needs. The answer is NeedsChecked, and another one whenever it changes, until nothing
	// is missing or the process does not wait any more.
	CheckNeeds struct{}
	// StartNeeds has what the process needs started, as far as it does not run.
	StartNeeds struct{}
	// ClaimLease asks for the right to run the process on this node. The answer is LeaseChecked.
	ClaimLease struct{}
	// ClaimAddresses asks for IP addresses on this node. The answer is AddressesClaimed, unless ReleaseAddresses comes first.
	ClaimAddresses struct{ Addresses []Address }
	// ReleaseAddresses gives up the claim. The addresses must be gone before the next effect.
	ReleaseAddresses struct{}
	// RunHook has a command run; its end is HookEnded. Status and Expected are about the end of the child, for PostStop: the exit code, or 128 and
	// the number of the signal.
	RunHook struct {
		Hook     Hook
		Status   int
		Expected bool
	}
	// KillHook ends a command, which is then told as one that has failed.
	KillHook struct{ Hook Hook }
	// Kill sends a signal to the child, or to its process group.
	Kill struct {
		Signal syscall.Signal
		Group  bool
		Wake   bool // a suspended process must go on to see it
	}
	// SetTimer replaces the one timer: TimerFired is wanted at this moment, never when it is zero.
	SetTimer struct{ At time.Time }
	// Changed announces a new state.
	Changed struct{ Change Change }
	// HealthChanged announces that a RUNNING process is unhealthy, for another reason than before, or healthy again.
	HealthChanged struct{ Info Info }
	// Crashed tells that the child has ended unexpectedly. It follows the change.
	Crashed struct {
		Info   Info // after it
		PID    int
		Status syscall.WaitStatus
	}
	// Log is a line for the activity log, in Supervisor's words.
	Log struct {
		Level slog.Level
		Text  string
	}
)

func (Spawn) effect()            {}
func (CheckNeeds) effect()       {}
func (StartNeeds) effect()       {}
func (ClaimLease) effect()       {}
func (ClaimAddresses) effect()   {}
func (ReleaseAddresses) effect() {}
func (RunHook) effect()          {}
func (KillHook) effect()         {}
func (Kill) effect()             {}
func (SetTimer) effect()         {}
func (Changed) effect()          {}
func (HealthChanged) effect()    {}
func (Crashed) effect()          {}
func (Log) effect()              {}
