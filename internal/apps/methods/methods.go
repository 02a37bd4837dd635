package methods

import (
	"context"
	"slices"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/apps/rollout"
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
	// Releases returns the status of the named releases. Without names, it returns all releases that the caller
	// may access.
	Releases(ctx context.Context, names []string) (ops.ReleaseStatus, error)
	// Follow waits until a roll-out has ended or has more than seen progress lines, or until a timeout of some
	// seconds. If serial is 0, it returns the latest roll-out immediately.
	Follow(ctx context.Context, subject rollout.Subject, serial, seen int) (ops.Rollout, error)
	// FollowOutput is like Follow, but it also returns when a command of the version has written output beyond the
	// cursor.
	FollowOutput(ctx context.Context, subject rollout.Subject, serial, seen int, cursor string) (ops.RolloutOutput, error)
}

// Certificates follows the orders of certificates.
type Certificates interface {
	// Await waits until each name of an app has a certificate or a reason why not, or until ctx is done.
	Await(ctx context.Context, app string) ops.AppDomains
}

// All returns the RPC methods of this package.
func All(r Rollouts, certificates Certificates) []rpc.Method {
	return slices.Concat(setMethods(r), releaseMethods(r), deployMethods(r), certificateMethods(certificates),
		[]rpc.Method{rolloutMethod(r), rolloutOutputMethod(r)})
}

// Declarations returns the same methods as All, for a table that only describes or forwards them. Their handlers must
// not be called.
func Declarations() []rpc.Method { return All(nil, nil) }
