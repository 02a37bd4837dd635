package api

import (
	"context"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/api/faults"
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/api/param"
	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/state/history/crash"
	"github.com/supvisors/supvisors/rpc"
)

// Rollouts distributes configuration sets (versioned groups of configuration files) and program releases to the
// nodes. Its errors are RPC faults.
type Rollouts interface {
	PlanSet(context.Context, SetRequest) (ops.SetPlan, error)
	// ApplySet starts the roll-out of a configuration set and returns without waiting for the end. It returns
	// the zero Rollout if all nodes already have the set.
	ApplySet(context.Context, SetRequest) (ops.Rollout, error)
	Fleet(context.Context) ops.FleetStatus
	// RollBackRelease starts the roll-out of a retained version of a release, or aborts the roll-out in
	// progress. The number 0 selects the previous version.
	RollBackRelease(ctx context.Context, name string, number int, o RolloutOptions) (ops.Rollout, error)
	// RollBack is like RollBackRelease for an app or a release, but it continues without lost nodes.
	RollBack(ctx context.Context, name string, number int, o RolloutOptions) (ops.Rollout, error)
	// Undeploy starts the roll-out that removes an app from all nodes.
	Undeploy(ctx context.Context, name string) (ops.Rollout, error)
	// HasDisplacedSecret reports whether a node that is up has set aside a secret when it joined the cluster.
	HasDisplacedSecret(ctx context.Context, app, name string) bool
	// CheckOwnCertificate returns a fault if a node that is up is too old to serve an app's certificate.
	CheckOwnCertificate(ctx context.Context) error
	// Releases returns the status of the named releases. Without names, it returns all releases that the caller
	// may access.
	Releases(ctx context.Context, names []string) (ops.ReleaseStatus, error)
	// Watch calls changed with the latest roll-out of each configuration set and release, and again after each
	// step, until ctx is canceled. It sends no requests to other nodes.
	Watch(ctx context.Context, changed func(ops.Rollout))
	// Follow waits until a roll-out has ended or has more than seen progress lines, or until a timeout of some
	// seconds. If serial is 0, it returns the latest roll-out immediately.
	Follow(ctx context.Context, subject rollout.Subject, serial, seen int) (ops.Rollout, error)
	// FollowOutput is like Follow for a release, but it also returns when a command of the release has written
	// output beyond the cursor.
	FollowOutput(ctx context.Context, name string, serial, seen int, cursor string) (ops.RolloutOutput, error)
	// HandOverVersions waits until other nodes have copied the versions that only this node keeps. After an error, the
	// node must not leave its cluster.
	HandOverVersions(context.Context) error
	// WarnAboutPage requests the front page of a RUNNING replica, and returns a warning if the page is bad, or else "".
	WarnAboutPage(context.Context, cluster.ReplicaView) string
	// AskPagesBefore requests the front page of each program once, before a restart begins.
	AskPagesBefore(ctx context.Context, programs []process.Namespec) rollout.PagesBefore
	// CheckSite runs the last step of a restart for one program, and raises or ends the problem of its front page. It
	// returns an error only if ctx ends first.
	CheckSite(ctx context.Context, program process.Namespec, before rollout.PagesBefore) (SiteResult, error)
	// LocalVersions returns the state of each configuration set and release as this node knows it. It does not
	// block.
	LocalVersions() []LocalVersion
	// FindVersion returns a version as this node knows it, or the zero value. It does not block.
	FindVersion(subject rollout.Subject, number int) rollout.Version
}

// LocalVersion is the state of a configuration set or a release on one node.
type LocalVersion struct {
	Subject rollout.Subject
	// State is the state of the latest roll-out.
	State string
	// Participates is true if the node takes part in the roll-outs of Subject. Otherwise the other fields are
	// zero.
	Participates bool
	// Number is the number of the version in use, or 0 if there is none.
	Number int
	// Behind is true if the node lacks the version that the cluster has agreed on.
	Behind bool
	// OldestSince is the Unix time of the first roll-out of the oldest version that the node keeps.
	OldestSince int64
}

// RolloutOf converts the internal state of a roll-out to the form that RPC clients receive.
func RolloutOf(r rollout.Rollout) ops.Rollout {
	if r.Phase == 0 {
		return ops.Rollout{}
	}
	result := ops.Rollout{
		Name:       r.Subject.Name(),
		Number:     r.To.Number,
		Commit:     r.To.Commit.OrNil(),
		Serial:     r.ID.Serial,
		User:       r.By.User,
		Node:       r.Node(),
		Text:       r.Cause(),
		State:      r.State(),
		Failing:    r.Failing,
		Withdrawn:  r.IsWithdrawn(),
		Cause:      r.Cause(),
		RollbackTo: r.From.Number,
		Phase:      PhaseOf(r),
	}
	result.SetNotes(r.ProgressNotes())
	if r.Phase.Ended() {
		result.RollbackTo = r.Complete().Replaces
	}
	for i, node := range r.Nodes {
		result.Progress = append(result.Progress, ops.NodeProgress{Node: node, State: string(r.NodeState(i))})
	}
	if r.Subject.Kind() == rollout.Set {
		result.Set = r.To.Number
	}
	if failure := r.DescribeFailure(); failure.Cause != "" {
		result.Failure = &failure
		result.Summary = crash.Summarize(failure)
	}
	if result.Text == "" || r.IsResultUnknown() {
		result.Text = result.Lines[len(result.Lines)-1]
		result.Summary = ""
	}
	result.Text = crash.RemoveQuotes(result.Text)
	return result
}

// TimesOf returns the times of a roll-out's steps. It returns nil unless the roll-out is done and has recorded times.
func TimesOf(r rollout.Rollout) *ops.RolloutTimes {
	if r.Phase != rollout.Done || r.Times == (rollout.Times{}) {
		return nil
	}
	return &ops.RolloutTimes{
		Prepare:     r.Times.Prepare.Seconds(),
		PrepareOnce: r.Times.PrepareOnce.Seconds(),
		Starts:      r.Times.Starts.Seconds(),
		Soak:        r.Times.Soak.Seconds(),
		After:       r.Times.After.Seconds(),
	}
}

// PhaseOf returns the phase of a roll-out as clients see it, or "" if the roll-out has ended.
func PhaseOf(r rollout.Rollout) ops.RolloutPhase {
	switch {
	case r.Phase.Ended():
		return ""
	case r.IsRemoval():
		return ops.PhaseRemoving
	case r.Phase == rollout.RollingBack:
		return ops.PhaseRollingBack
	case r.Phase == rollout.Migrating && r.MigrationTimeout > 0:
		return ops.PhaseMigrating
	case r.Phase < rollout.Changing:
		return ops.PhasePreparing
	case r.Phase > rollout.Changing:
		return ops.PhaseFinishing
	case r.Stage == rollout.InTurn:
		return ops.PhaseUpdating
	}
	return ops.PhaseChecking
}

// RolloutOptions controls the order and the pace in which a roll-out updates the nodes.
type RolloutOptions struct {
	First          string
	Parallel       int
	Soak           time.Duration
	WithoutMissing bool
	// HasParallel and HasSoak are true if the user has chosen the values, which then limit the pace.
	HasParallel, HasSoak bool
	// IsForced makes a rollback continue after failures, and ignore the budgets of unavailable replicas.
	IsForced bool
	// ForcesMigration lets a deploy run prepare_once although an earlier one may still be running.
	ForcesMigration bool
	// IsSpareOptional lets a deploy continue without a spare that has failed.
	IsSpareOptional bool
}

const (
	// DefaultSoak is the default number of seconds for which changed processes must stay RUNNING before a
	// roll-out continues.
	DefaultSoak = 10
	maxSoak     = 24 * 60 * 60
)

// NewRolloutOptions validates the roll-out options that a client sent. soak is in seconds.
func NewRolloutOptions(first string, parallel, soak int, withoutMissing bool) (RolloutOptions, error) {
	if parallel < 1 || soak < 0 || soak > maxSoak {
		return RolloutOptions{}, rpc.NewFault(rpc.IncorrectParameters,
			"parallel must be at least 1, and soak between 0 and 86400 seconds")
	}
	return RolloutOptions{
		First:          first,
		Parallel:       parallel,
		Soak:           time.Duration(soak) * time.Second,
		WithoutMissing: withoutMissing,
	}, nil
}

func rolloutMembers(soak int) []rpc.Param {
	return []rpc.Param{
		{Name: "first", Kind: rpc.String, Doc: "the nick of the node that changes first"},
		{
			Name: "parallel", Kind: rpc.Int, Default: 1, StaysOmitted: true,
			Doc: "how many nodes change at once after the first",
		},
		{
			Name: "soak", Kind: rpc.Int, Default: soak, StaysOmitted: true,
			Doc: "seconds for which changed processes have to stay RUNNING",
		},
		{Name: "without_missing", Kind: rpc.Boolean, Doc: "skip unreachable nodes"},
	}
}

// parseRolloutOptions reads the options that rolloutMembers declares from the first argument of a call.
func parseRolloutOptions(a rpc.Args, defaultSoak int) (RolloutOptions, error) {
	parallel, hasParallel := a.Struct(0).Get("parallel")
	if !hasParallel {
		parallel = 1
	}
	soak, hasSoak := a.Struct(0).Get("soak")
	if !hasSoak {
		soak = defaultSoak
	}
	o, err := NewRolloutOptions(param.Option[string](a, "first"), parallel.(int), soak.(int),
		param.Option[bool](a, "without_missing"))
	o.HasParallel = hasParallel
	o.HasSoak = hasSoak
	return o, err
}

func rolloutMethods(r Rollouts) []rpc.Method {
	methods := slices.Concat(setMethods(r), releaseMethods(r), deployMethods(r))
	return append(methods, rolloutOutputMethod(r), rpc.Method{
		Name:   "ops.rollout",
		Doc:    "Wait up to 20 seconds until a roll-out has new progress lines or has ended.",
		Access: rpc.Read,
		Params: param.Options(rpc.Param{
			Name:    "set",
			Kind:    rpc.String,
			Default: rollout.MainSet,
			Doc:     "the name of the set",
		},
			rpc.Param{Name: "release", Kind: rpc.String, Doc: "the name of a release or an app, in place of a set"},
			rpc.Param{
				Name: "serial",
				Kind: rpc.Int,
				Doc:  "the serial number of the roll-out; if omitted, the latest roll-out is returned immediately",
			},
			rpc.Param{Name: "seen", Kind: rpc.Int, Doc: "how many progress lines the client has already received"}),
		Result: rpc.Result{Kind: rpc.Struct, Doc: "the roll-out with all its progress lines so far", Type: ops.Rollout{}},
		Fn: func(ctx context.Context, a rpc.Args) (any, error) {
			subject := rollout.NewSubject(rollout.Set, param.Option[string](a, "set"))
			release := param.Option[string](a, "release")
			if release != "" {
				subject = rollout.NewSubject(rollout.Release, release)
			}
			if caller.From(ctx).Programs != "" {
				if release == "" {
					return nil, faults.OutOfScope(string(subject))
				}
				if _, err := r.Releases(ctx, []string{release}); err != nil {
					return nil, err
				}
			}
			return r.Follow(ctx, subject, param.Option[int](a, "serial"), param.Option[int](a, "seen"))
		},
	})
}
