package process

import (
	"log/slog"
	"syscall"
	"time"
)

// LevelCritical is Supervisor's log level CRIT.
const LevelCritical = slog.Level(12)

// Effect is an action that Machine.Step returns. The owner of the Machine must execute the effects in order.
type Effect interface{ effect() }

type (
	// Spawn requests a new child process. The next event must be the response, ChildSpawned or ChildNotSpawned.
	// Asked is true for a requested start, and false for an automatic restart.
	Spawn struct{ Asked bool }
	// CheckNeeds requests the status of the dependencies of the process. The owner responds with NeedsChecked,
	// and repeats that event on every change until all dependencies are satisfied or the process stops waiting.
	CheckNeeds struct{}
	// StartNeeds requests a start of all dependencies of the process that are not running.
	StartNeeds struct{}
	// ClaimLease requests the exclusive right to run the process on this node. The response is LeaseChecked.
	ClaimLease struct{}
	// ClaimAddresses requests that IP addresses be assigned to this node. The response is AddressesClaimed,
	// unless ReleaseAddresses cancels the request first.
	ClaimAddresses struct{ Addresses []Address }
	// ReleaseAddresses removes the claimed IP addresses. The removal must finish before the next effect is
	// executed.
	ReleaseAddresses struct{}
	// RunHook runs a hook command. The response is HookEnded. For PostStop, Status is the exit code of the
	// child, or 128 plus the signal number, and Expected says whether that exit was expected.
	RunHook struct {
		Hook     Hook
		Status   int
		Expected bool
	}
	// KillHook kills a running hook command, which is then reported as failed.
	KillHook struct{ Hook Hook }
	// Kill sends a signal to the child, or to its process group.
	Kill struct {
		Signal syscall.Signal
		Group  bool
		Wake   bool // Wake also resumes a suspended process, so that it receives the signal.
	}
	// SetTimer replaces the machine's only timer. The owner sends TimerFired at the time At. A zero At cancels
	// the timer.
	SetTimer struct{ At time.Time }
	// Changed announces a new state.
	Changed struct{ Change Change }
	// HealthChanged announces that a RUNNING process became unhealthy, is unhealthy for a new reason, or has
	// recovered.
	HealthChanged struct{ Info Info }
	// Crashed reports that the child exited unexpectedly. It follows the Changed effect for that exit.
	Crashed struct {
		Info   Info // Info is the status after the exit.
		PID    int
		Status syscall.WaitStatus
	}
	// Log writes a line to the daemon's activity log. Lines that Supervisor also logs use Supervisor's wording.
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
