package child

import (
	"context"
	"slices"
	"strconv"
	"time"

	"github.com/supvisors/supvisors/internal/intent"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/fence"
)

// Leases ensures that a process runs on only one cluster node at a time. Its methods do not block unless they
// say so. The implementation calls Actor.CheckLease whenever the result of Claim would change.
type Leases interface {
	// LocalOwnership returns whether a process of this node needs a lease, and where a job runs next.
	LocalOwnership(*process.Spec) process.Ownership
	// Refusal returns the reason why a user cannot start the process on this node, or "" if a start may be
	// tried.
	Refusal(process.Namespec) string
	// Claim requests the lease, or checks that it is still valid. The claim remains in effect until Release.
	Claim(Claim) Grant
	Release(process.Namespec)
	// Inherited returns the lease that the process held before a daemon crash or upgrade, or nil. It reads one
	// file.
	Inherited(process.Namespec) *Grant

	// StopJobs ends the schedules of jobs on all nodes. It blocks until a majority of nodes has recorded the
	// stop. After an error, the stop still applies on this node and reaches the other nodes later.
	StopJobs(context.Context, intent.Command, []process.Namespec) error
	// ResumeJobs continues the schedules of jobs on all nodes. It waits for the disk.
	ResumeJobs([]process.Namespec)
	// WithdrawStops is ResumeJobs for the removed jobs whose stop on this node was the beginning of an update, or that
	// no other node has.
	WithdrawStops([]process.Namespec)
	// Book returns the last stop or start of a job that this node knows.
	Book(process.Namespec) intent.Book
}

// Claim is a request for the lease of a process.
type Claim struct {
	Spec *process.Spec
	// Due identifies the scheduled run that the claim is for. See process.Machine.Due.
	Due int64
	// PID is the pid of the running child, or 0 if the claim is for a start.
	PID int
	// Cgroup is the directory of the child's cgroup, or "" if it has none.
	Cgroup string
	// Addresses are the IP addresses that the daemon has added for the child.
	Addresses []process.Address
	// CheckedAfter is the last owner for which the takeover_check has passed. It is nil before that.
	CheckedAfter *LastOwner
}

// Grant is the response to a Claim.
type Grant struct {
	process.LeaseChecked
	// Folder is the directory of the lease. It is "" without a lease, even if the process was seized to run
	// here.
	Folder fence.Folder
	Token  int64
	// Takeover is true if the previous owner became unreachable, so it may still hold the IP addresses.
	Takeover bool
	// StopTime is how long a child has to stop if the lease is missing.
	StopTime time.Duration
	// LastOwner is the node that held the lease before this node.
	LastOwner LastOwner
}

// RefusedError says why the process may not start on this node.
type RefusedError struct{ Reason string }

// Error implements error.
func (e *RefusedError) Error() string { return e.Reason }

// StartError returns the error for a start that has ended with a SpawnErr. Clients are shown the whole text of a
// refusal, but only Supervisor's words for other failures.
func StartError(info process.Info) error {
	if kind := info.SpawnErrKind; kind == process.SpawnErrRefused || kind == process.SpawnErrTakeoverCheck {
		return &SpawnError{Text: info.SpawnErr, IsExplanation: true}
	}
	return &SpawnError{Text: info.SpawnErr}
}

// CheckLease makes the actor renew its lease claim. A running process whose rule has just changed to QUORUM
// makes its first claim. CheckLease does not block.
func (a *Actor) CheckLease() {
	a.mailbox.post(func() error {
		if a.grant == nil && (!a.ownership().Leased || a.machine.PID() == 0) {
			// The schedule of the process may have moved to another node.
			return a.step(process.TimerFired{})
		}
		defer a.fitStopIntoLease()
		return a.step(a.claimLease())
	})
}

// RunMissed runs a scheduled job that a failed node did not finish. It does not block.
func (a *Actor) RunMissed(due int64) { a.postEvent(process.DoRun{Due: due}) }

func (a *Actor) ownership() process.Ownership {
	var o process.Ownership
	if a.cfg.Leases != nil {
		o = a.cfg.Leases.LocalOwnership(a.machine.Spec())
	}
	o.Paused = a.cfg.IsPaused != nil && a.cfg.IsPaused()
	return o
}

// checkStartAllowed returns a *RefusedError if a user's start must fail at once instead of waiting for the
// lease.
func (a *Actor) checkStartAllowed() error {
	if a.machine.PID() == 0 && a.ownership().Paused {
		return &RefusedError{Reason: a.machine.Spec().PausedReason() + ": start it on another node"}
	}
	if a.machine.PID() == 0 && a.ownership().Leased {
		if reason := a.cfg.Leases.Refusal(a.machine.Spec().Namespec()); reason != "" {
			return &RefusedError{Reason: reason}
		}
	}
	return nil
}

func (a *Actor) claimLease() process.LeaseChecked {
	claim := Claim{
		Spec:         a.machine.Spec(),
		Due:          a.machine.Due(),
		PID:          a.machine.PID(),
		Addresses:    a.addedAddresses(),
		CheckedAfter: a.takeover.passedAfter(),
	}
	if claim.PID != 0 {
		claim.Cgroup = a.session.cgroup()
	}
	a.grant = new(a.cfg.Leases.Claim(claim))
	a.rememberLease(a.grant)
	a.updateTakeoverCheck(a.grant)
	return a.grant.LeaseChecked
}

func (a *Actor) addedAddresses() []process.Address {
	own := a.machine.Addresses()
	if own == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(a.cfg.Addresses.Added()), func(added process.Address) bool {
		return !slices.ContainsFunc(own, func(wanted process.Address) bool { return wanted.IP == added.IP })
	})
}

// releaseIdleLease releases the lease once the child, its descendants and its hooks have exited, unless an
// automatic restart follows.
func (a *Actor) releaseIdleLease() {
	if a.grant == nil && a.lease == nil || a.machine.PID() != 0 || a.survivors != nil || a.hasHooks() {
		return
	}
	if info := a.machine.Info(); info.State == process.Stopped || info.State == process.Fatal ||
		info.State == process.Exited && !a.machine.WillRestart() {
		a.releaseLease()
	}
}

func (a *Actor) releaseLease() {
	a.lease = nil
	if a.grant != nil {
		a.grant = nil
		a.cfg.Leases.Release(a.machine.Spec().Namespec())
	}
}

// leaseGuard returns the guard that kills a command when the lease expires, and the environment variables that
// describe the lease. Both are nil without a lease. A command that starts while the lease is expiring still
// gets that lease. After the expiry, the guard prevents the command from running.
func (a *Actor) leaseGuard() (*fence.Guard, []string) {
	g := a.lease
	// The process is no longer configured to need a lease, so a new start ignores the old lease.
	if a.machine.PID() == 0 && !a.ownership().Leased {
		g = a.grant
	}
	if g == nil || g.Folder == "" {
		return nil, nil
	}
	return &fence.Guard{Folder: g.Folder, Token: g.Token, Addresses: a.addedAddresses()},
		append(g.LastOwner.variables(), "SUPVISORS_FENCING_TOKEN="+strconv.FormatInt(g.Token, 10),
			leaseVariable+g.Folder.LeaseFile())
}

const leaseVariable = "SUPVISORS_LEASE_FILE="
