package deploy

import (
	"context"
	"io"

	"github.com/supvisors/supvisors/internal/apps/appdir"
	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor"
)

// subjectKind is the behavior that differs between the kinds of deployable things: configuration sets, releases
// and apps.
type subjectKind interface {
	keptContent
	// skipReason returns why this node accepts no versions of the named set or release, or "" if it accepts
	// them.
	skipReason(name string) string
	// authorize returns a FORBIDDEN fault unless the caller in ctx may change the named subject on this node.
	authorize(ctx context.Context, name string) error
	// recoverDisk cleans up after an earlier run of the daemon, before any task or program starts.
	recoverDisk(name string)
	// codePath returns the path option of the named subject, or "" if the node keeps no code for it.
	codePath(name string) string
	// findUnused returns the paths of the kept versions of a subject that is no longer in use, and the reason.
	findUnused(name string, h rollout.Inventory) (paths []string, reason string)
	// addStatus adds this kind's details to the node's status, evaluated for the given client.
	addStatus(client caller.Caller, s *nodeStatus)
	// preflight reports what a new version would change on this node, without applying it.
	preflight(ctx context.Context, q preflightRequest) preflightResult
	// inspect compares the files on disk with the version that the node has committed.
	inspect(name string, v rollout.Version) diskDifference
	// affects returns a function that reports whether a process belongs to the set or the release of that name.
	affects(name string) func(*process.Spec) bool
	// hasGroup reports whether a roll-out of the named app, set or release may change the group g.
	hasGroup(name string, g config.Group) bool
	// targets returns the paths of the files that the templates of the active version generate.
	targets(name string) []string
	// writtenTargets returns the paths of the files that the last call of activate generated from templates.
	writtenTargets(name string) []string
	// checkTemplates renders the templates of the active version again, and returns an error if any of them
	// fails.
	checkTemplates(ctx context.Context, name string) error
	// openContent opens the archive or the encoded files with the given SHA-256, for transfer between nodes.
	openContent(name, sum string) (io.ReadCloser, error)
	// prepare makes a version ready on this node. It changes no process.
	prepare(ctx context.Context, t rollout.Task) error
	// migrate runs the prepare_once command, which a single node runs for the whole cluster.
	migrate(ctx context.Context, t rollout.Task) error
	// runAfter runs the after command, which a single node runs for the whole cluster.
	runAfter(ctx context.Context, t rollout.Task) error
	// guardLinks watches the shared links of a prepared version. The caller must close the result.
	guardLinks(t rollout.Task) appdir.LinkGuard
	// activate switches the node to the task's version and restarts the affected processes through trial. After
	// an error, the previous version is still in use.
	activate(t rollout.Task, trial *supervisor.Trial) error
	// commit makes the task's version permanent on this node, including the Supvisors rules of a set.
	commit(t rollout.Task) error
	// prune removes the old versions that the node need not retain, and returns the remaining versions.
	prune(t rollout.Task) ([]rollout.Version, error)
}

// rolloutState lets the kinds of subjects read the state of the roll-outs.
type rolloutState interface {
	snapshot() *snapshot
	subjectSkipReason(rollout.Subject) string
}
