package deploy

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"

	"github.com/supvisors/supvisors/internal/apps/appdir"
	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/base"
)

// This file holds what only release 0.7 needs. That release takes a peer that omits a flag for the oldest release.

// status07 holds the fields of a nodeStatus that only release 0.7 reads.
type status07 struct {
	// Without KnowsApps, it refuses to deploy an app under this Master.
	KnowsApps bool `json:"knows_apps,omitempty"`
	// Without KnowsPace, it updates one node at a time.
	KnowsPace bool `json:"knows_pace,omitempty"`
	// It refuses each option or placeholder that is missing from Features, or that is newer than Protocol.
	Features []string `json:"features,omitempty"`
	Protocol int      `json:"protocol,omitempty"`
}

func newStatus07() status07 {
	return status07{
		KnowsApps: true,
		KnowsPace: true,
		Features: []string{
			"shell", "check_headers", "shared", "domain", "%(shared)s", "disposable", "sticky", "static", "redirect_from",
		},
		Protocol: cluster.CurrentProtocol,
	}
}

// preflightRequest07 holds the field of a preflightRequest that only release 0.7 reads.
type preflightRequest07 struct {
	// Without ChecksFeatures, each of its nodes asks all other nodes for their Features.
	ChecksFeatures bool `json:"checks_features,omitempty"`
}

func newPreflightRequest07() preflightRequest07 { return preflightRequest07{ChecksFeatures: true} }

// preflightResult07 holds the fields of a preflightResult that only release 0.7 reads.
type preflightResult07 struct {
	// Without KnowsReplicas, it refuses a version with replicas.
	KnowsReplicas bool `json:"knows_replicas,omitempty"`
	// Without KnowsSick, it refuses to leave out a node with replicas under this Master.
	KnowsSick bool `json:"knows_sick,omitempty"`
	// It sends LocalData for a warning, and does not need it from other nodes.
	LocalData []string `json:"local_data,omitempty"`
}

func newPreflightResult07() preflightResult07 {
	return preflightResult07{KnowsReplicas: true, KnowsSick: true}
}

// dataPreflight07 holds the fields of a dataPreflight that release 0.7 sends beside Left. It does not need them from
// a node that sends Left.
type dataPreflight07 struct {
	Databases      []string `json:"databases,omitempty"`
	StrayDatabases []string `json:"stray_databases,omitempty"`
}

// hasRelease07Node reports whether a node that is up has release 0.7. Such a node neither reports nor carries the stop
// of a program that changes its kind. v may be nil.
func hasRelease07Node(v *cluster.View) bool {
	return v != nil && slices.ContainsFunc(v.Instances, func(n *cluster.InstanceView) bool {
		return n.State == cluster.InstanceRunning && n.Modes.Protocol == cluster.PreviousProtocol
	})
}

// Release 0.7 ignores prepare_once in a program, and as the Master it drops rollout.Request.Migrations.

// errMigrationsDroppedBy07 fails a roll-out that has a migrator, but no list of commands.
var errMigrationsDroppedBy07 = errors.New(migrationOption + " has not run, because a node with release 0.7 has " +
	"led the roll-out: upgrade all nodes, and apply again")

// checkMigrationsBeside07 returns an error if a set has edited programs with prepare_once, and a node that is up has
// release 0.7.
func checkMigrationsBeside07(v *cluster.View, edited []config.ChangedMigration) error {
	if len(edited) == 0 || !hasRelease07Node(v) {
		return nil
	}
	return fmt.Errorf("a node with release 0.7 could skip the %s of %s: upgrade all nodes first",
		migrationOption, edited[0].Program)
}

// refuseMigrationsFrom07 checks the files of a set on behalf of a node with release 0.7 that has received the apply.
func (s *sets) refuseMigrationsFrom07(ctx context.Context, q preflightRequest, f files) error {
	v := s.scheduler.View()
	if q.Version.Restores != 0 || !hasRelease07Node(v) {
		return nil
	}
	return checkMigrationsBeside07(v, s.findEditedMigrations(ctx, s.rollouts.snapshot().Rollouts, q.Subject, f))
}

// forbidSparesFor07 keeps a Master with release 0.7 from giving a spare to a program that needs sole access to its data.
// That Master ignores the need, but plans no spare for an app whose files move. v may be nil.
func (q *beginRequest) forbidSparesFor07(v *cluster.View) {
	if v == nil || v.Master() == nil || v.Master().Modes.Protocol != cluster.PreviousProtocol {
		return
	}
	for _, c := range q.Order.Replicas {
		if q.Proposal.NeedsSoleAccess(&c, slices.Collect(maps.Values(c.Holders))...) {
			q.Proposal.Nodes = slices.Clone(q.Proposal.Nodes)
			q.Proposal.Nodes[0].MovesFiles = true
		}
	}
}

// partialPath07 is the endpoint to which release 0.7 sends partial updates. It accepts them at updatePath too.
const partialPath07 = "/cluster/rollout/changes"

func (d *driver) servePeers07() {
	d.deps.Handle(partialPath07, base.Peer, http.HandlerFunc(d.handleUpdate))
}

// beginsStickyFor07 reports whether the first version of an app is sticky although release 0.7 has received it, and has
// not marked it. That release cannot ask the user to choose, so an app with several replicas stays free.
func beginsStickyFor07(app config.App) bool { return app.MayBecomeSticky() && appdir.DeclaresData(app) }

// isFirstDeployUnder07 reports whether a task prepares a new app. A Master with release 0.7 does not set
// rollout.AppVersion.HasClosedCode for it.
func isFirstDeployUnder07(t rollout.Task) bool {
	return t.Action == rollout.Prepare && t.Rollout.From.Number == 0 && !t.Rollout.ReusesVersion
}

// warnOfEndedCopies07 adds a warning to a rollback that may end the copies, because release 0.7 drops the kept options
// when it is the Master.
func (t *draftOrder) warnOfEndedCopies07(v *cluster.View) {
	if _, options := t.findEligible(); t.To.App.Kept.CopyEvery > 0 && !options.HasCopies && hasRelease07Node(v) {
		t.warnings.add(t.Subject.Name(), "copy_every: this version lacks the option, and a node has release 0.7, "+
			"so the copies may end: deploy the version with copy_every")
	}
}
