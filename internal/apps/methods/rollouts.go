package methods

import (
	"context"
	"time"

	"github.com/supvisors/supvisors/internal/api/faults"
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/api/param"
	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/rpc"
)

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

// DefaultSoak is the default number of seconds for which changed processes must stay RUNNING before a roll-out
// continues.
const DefaultSoak = 10

// NewRolloutOptions validates the roll-out options that a client sent. soak is in seconds.
func NewRolloutOptions(first string, parallel, soak int, withoutMissing bool) (RolloutOptions, error) {
	if parallel < 1 || soak < 0 || soak > ops.MaxSoakSeconds {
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

func rolloutMethod(r Rollouts) rpc.Method {
	return rpc.Method{
		Name:   "ops.rollout",
		Doc:    "Wait up to 20 seconds until a roll-out has new progress lines or has ended.",
		Access: rpc.Read,
		Params: param.Options(rpc.Param{
			Name:    "set",
			Kind:    rpc.String,
			Default: rollout.MainSet,
			Doc:     "the name of the set",
		},
			rpc.Param{Name: "release", Kind: rpc.String, Doc: "an app or a [release:NAME] section, in place of a set"},
			rpc.Param{
				Name: "serial",
				Kind: rpc.Int,
				Doc:  "the serial number of the roll-out; if omitted, the latest roll-out is returned immediately",
			},
			rpc.Param{Name: "seen", Kind: rpc.Int, Doc: "how many progress lines the client has already received"}),
		Result: rpc.Result{Kind: rpc.Struct, Doc: "the roll-out with all its progress lines so far", Type: ops.Rollout{}},
		Fn: func(ctx context.Context, a rpc.Args) (any, error) {
			subject, err := parseFollowedSubject(ctx, r, a)
			if err != nil {
				return nil, err
			}
			return r.Follow(ctx, subject, param.Option[int](a, "serial"), param.Option[int](a, "seen"))
		},
	}
}

// parseFollowedSubject returns the subject that the option release, or else the option set, names. It fails if the
// caller may not see that subject.
func parseFollowedSubject(ctx context.Context, r Rollouts, a rpc.Args) (subject rollout.Subject, err error) {
	isLimited := caller.From(ctx).Programs != ""
	release := param.Option[string](a, "release")
	if release == "" {
		subject = rollout.NewSubject(rollout.Set, param.Option[string](a, "set"))
		if isLimited {
			return "", faults.OutOfScope(string(subject))
		}
		return subject, nil
	}
	if isLimited {
		_, err = r.Releases(ctx, []string{release})
	}
	return rollout.NewSubject(rollout.Release, release), err
}
