package deploy

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/api"
	"github.com/supvisors/supvisors/internal/apps/deploy/peercall"
	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/lib/disk"
	"github.com/supvisors/supvisors/internal/lib/transit"
)

const (
	// failedFile, in the folder of an app, lists the failed versions that this node has seen. The node keeps their
	// manifests, but not their code.
	failedFile = "failed-versions"
	// failedPath is the endpoint at which other nodes read that list.
	failedPath = "/cluster/rollout/failed"

	maxFailedVersions = 10
	maxCauseBytes     = 8 << 10
)

// failedVersion is an entry of failedFile.
type failedVersion struct {
	api.FailedVersion
	ManifestSum string `json:"manifest_sum"`
	// Clock is the timestamp of the deploy command.
	Clock int64 `json:"clock"`
}

// mergeFailed returns the newest of the known versions, each once, and adds r.To if its deploy was withdrawn. It drops
// those from before the last undeploy.
func mergeFailed(known []failedVersion, r *rollout.Rollout) []failedVersion {
	all := slices.DeleteFunc(slices.Clone(known), func(v failedVersion) bool { return v.Clock < r.Ancestry.RemovedAt })
	if r.IsWithdrawn() && !r.ReusesVersion {
		cause := r.DescribeFailure().String()
		all = append(all, failedVersion{
			FailedVersion: api.FailedVersion{
				Number:      r.To.Number,
				File:        r.To.File,
				Sum:         r.To.UserSum(),
				Since:       r.To.Since,
				User:        r.To.User,
				Cause:       strings.ToValidUTF8(cause[:min(len(cause), maxCauseBytes)], ""),
				IsCancelled: r.IsCancelled() && r.FailedNode == "",
				Commit:      r.To.Commit,
			},
			ManifestSum: r.To.App.ManifestSum,
			Clock:       r.Clock,
		})
	}
	// A client may have supplied Sum, so that alone must not decide which manifests are kept.
	compare := func(a, b failedVersion) int {
		return cmp.Or(cmp.Compare(b.Number, a.Number), cmp.Compare(a.Sum, b.Sum), cmp.Compare(a.ManifestSum, b.ManifestSum))
	}
	// A copy that was stored without its commit comes last.
	slices.SortStableFunc(all, func(a, b failedVersion) int {
		return cmp.Or(compare(a, b), cmp.Compare(b.Commit.Hash, a.Commit.Hash))
	})
	all = slices.CompactFunc(all, func(a, b failedVersion) bool { return compare(a, b) == 0 })
	return all[:min(len(all), maxFailedVersions)]
}

// readFailed returns the failed versions that this node has stored. A damaged file counts as empty.
func (a *apps) readFailed(name string) (stored []failedVersion) {
	data, err := os.ReadFile(a.path(name, failedFile))
	if err != nil || json.Unmarshal(data, &stored) != nil {
		return nil
	}
	return stored
}

func (a *apps) serveFailed(_ context.Context, name string) []failedVersion {
	if config.CheckName(name) != nil {
		return nil
	}
	return a.readFailed(name)
}

// recordFailed updates the stored list after a roll-out, and returns it. It only logs an error, so that a node with a
// full disk still removes old versions.
func (a *apps) recordFailed(r *rollout.Rollout) []failedVersion {
	name := r.Subject.Name()
	stored := a.readFailed(name)
	all := mergeFailed(stored, r)
	if slices.Equal(all, stored) {
		return stored
	}
	data, err := json.Marshal(all)
	if err == nil {
		err = disk.Replace(a.path(name, failedFile), data, 0o600)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) { // Without the folder, the node has never had the app.
		a.local.Log.Warn("cannot record a failed version", "app", name, "error", err)
	}
	return all
}

// collectFailed merges the lists of the nodes.
func (a *apps) collectFailed(ctx context.Context, name string) []failedVersion {
	ctx, cancel := transit.WithTimeout(ctx, peerTimeout)
	defer cancel()
	now := a.rollouts.snapshot()
	nodes := slices.DeleteFunc(append([]string{a.local.NodeName}, a.peers.members(a.peers.view()).up...),
		func(node string) bool { return slices.Contains(now.foreignNodes, node) })
	lists, _ := peercall.CallAll(ctx, a.peers, nodes, failedPath, a.serveFailed, name)
	r := rolloutFor(now.Rollouts, a.subject(name))
	return mergeFailed(slices.Concat(slices.Collect(maps.Values(lists))...), &r)
}

// FailedVersions implements api.AppVersions.
func (p *Part) FailedVersions(ctx context.Context, name string) ([]api.FailedVersion, error) {
	if err := p.apps.checkReadable(ctx, name); err != nil {
		return nil, err
	}
	all := []api.FailedVersion{}
	for _, v := range p.apps.collectFailed(ctx, name) {
		all = append(all, v.FailedVersion)
	}
	return all, nil
}
