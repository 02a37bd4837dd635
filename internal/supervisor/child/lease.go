package child

import (
	"context"
	"slices"
	"strconv"
	"time"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/fence"
)

// Leases lets a process run on one node at a time. Its methods do not wait unless they say so.
// It has Actor.CheckLease called when an answer would change.
type Leases interface {
	Ownership(process.Namespec) process.Ownership
	// Refusal returns why a user cannot start a process here, "" if a start may be tried.
	Refusal(process.Namespec) string
	// Claim asks for the lease, or whether it still lasts. It holds until Release.
	Claim(Claim) Grant
	Release(process.Namespec)
	// Inherited returns the lease that an earlier daemon or image has left for a process, or nil. It reads one file.
	Inherited(process.Namespec) *Grant

	// StopJobs ends the schedules of jobs on all nodes. It waits until a majority has the stop. After an error, the stop
	// holds on this node, and reaches the others later.
	StopJobs(context.Context, []process.Namespec) error
	// ResumeJobs continues the schedules of jobs on all nodes. It waits for the disk.
	ResumeJobs([]process.Namespec)
	// WithdrawStops is ResumeJobs for those of the jobs that were stopped on this node.
	WithdrawStops([]process.Namespec)
}

// Claim is the wish for a lease.
type Claim struct {
	Spec *process.Spec
	Due  int64 // see process.Machine.Due
	PID  int   // of the child; 0 for a start
	// Cgroup is the folder of the cgroup of the child, "" for none.
	Cgroup string
	// Addresses are those that the daemon has added for the child.
	Addresses []process.Address
	// CheckedAfter is the last owner for which the takeover_check has passed. It is nil before that.
	CheckedAfter *LastOwner
}

// Grant answers a Claim.
type Grant struct {
	process.LeaseChecked
	Folder   fence.Folder // "" without a lease, also for a process that was seized
	Token    int64
	Takeover bool // the owner before was lost, so it may still have the addresses
	// StopTime is how long a child has to stop if the lease is missing.
	StopTime time.Duration
	// LastOwner is the owner before this node.
	LastOwner LastOwner
}

// RefusedError says why the process may not start on this node.
type RefusedError struct{ Why string }

// Error implements error.
func (e *RefusedError) Error() string { return e.Why }

// StartError returns the error for a start that has ended with a SpawnErr. Clients are shown the whole text of a
// refusal, but only Supervisor's words for other failures.
func StartError(info process.Info) error {
	if kind := info.SpawnErrKind; kind == process.SpawnErrRefused || kind == process.SpawnErrTakeoverCheck {
		return &SpawnError{Text: info.SpawnErr, IsExplanation: true}
	}
	return &SpawnError{Text: info.SpawnErr}
}

// CheckLease has the process ask again. One that runs, and whose rule has become QUORUM, asks for the first time. It never waits.
func (a *Actor) CheckLease() {
	a.mailbox.post(func() error {
		if a.grant == nil && (!a.ownership().Leased || a.machine.PID() == 0) {
			return a.step(process.TimerFired{}) // its schedule may have moved to another node
		}
		defer a.fitStopIntoLease()
		return a.step(a.claimLease())
	})
}

// RunMissed runs a job that a lost node has not finished. It never waits.
func (a *Actor) RunMissed(due int64) { a.post(process.DoRun{Due: due}) }

func (a *Actor) ownership() process.Ownership {
	if a.cfg.Leases == nil {
		return process.Ownership{}
	}
	return a.cfg.Leases.Ownership(a.machine.Spec().Namespec())
}

// refuseStart returns why a user's start must not even wait for the lease.
func (a *Actor) refuseStart() error {
	if a.machine.PID() == 0 && a.ownership().Leased {
		if why := a.cfg.Leases.Refusal(a.machine.Spec().Namespec()); why != "" {
			return &RefusedError{why}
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

// releaseIdleLease gives the lease back when nothing is left of the process, and no automatic restart follows.
func (a *Actor) releaseIdleLease() {
	if a.grant == nil && a.lease == nil || a.machine.PID() != 0 || a.rest != nil || a.hasHooks() {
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

// fence returns the guard of a child that must end with the lease, nil for none, and the variables of all children.
// A child that begins while the lease is ending gets that lease too. After the end, its guard keeps it from running.
func (a *Actor) fence() (*fence.Guard, []string) {
	g := a.lease
	if a.machine.PID() == 0 && !a.ownership().Leased { // The rule has ended, so a start needs no lease.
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

type forCluster struct{}

// ForCluster returns a context for starts and stops that the cluster orders. Such a start waits for the lease of its process.
func ForCluster(ctx context.Context) context.Context {
	return context.WithValue(ctx, forCluster{}, true)
}

// IsForCluster reports whether a context comes from ForCluster.
func IsForCluster(ctx context.Context) bool { return ctx.Value(forCluster{}) != nil }
