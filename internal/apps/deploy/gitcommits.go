package deploy

import (
	"context"
	"maps"
	"net/http"
	"slices"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/apps/archive"
	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/lib/git"
	"github.com/supvisors/supvisors/internal/lib/secret"
	"github.com/supvisors/supvisors/rpc"
)

// parseCommitHeader returns the Git commit that a client reports for its upload, if any.
func parseCommitHeader(header http.Header) (git.Commit, error) {
	value := header.Get(ops.CommitHeader)
	commit, ok := git.ParseHeader(value)
	if !ok && value != "" {
		return commit, rpc.NewFault(rpc.IncorrectParameters, "the header "+ops.CommitHeader+
			" must begin with the full hash of a Git commit, as git rev-parse HEAD prints it")
	}
	return commit, nil
}

// chooseCommit returns the commit that the client has reported, or else the commit that the archive names. It masks the
// given secrets and any credential in the first line of the reported commit's message, because all users can read that
// line, and notifications include it.
func (u *upload) chooseCommit(ctx context.Context, reported git.Commit, secrets []secret.String) git.Commit {
	if reported.IsZero() {
		return archive.ReadCommit(ctx, u.file)
	}
	subject := secret.RedactCredentials(secret.NewHider(secrets).Hide(reported.Subject))
	return git.NewCommit(reported.Hash, subject, reported.IsDirty)
}

// withCommit returns v with the Git commit that any node knows for it.
func (c clusterStatus) withCommit(subject rollout.Subject, v rollout.Version) rollout.Version {
	for _, node := range slices.Sorted(maps.Keys(c.nodes)) {
		v = v.WithCommitFrom(listKnownVersions(c.nodes[node].Saved, subject)...)
	}
	return v
}

// DescribeAppVersion implements api.Rollouts.
func (d *driver) DescribeAppVersion(app string, number int) (commit *git.Commit, since int64) {
	known := listKnownVersions(d.snapshot().Saved, rollout.NewSubject(rollout.App, app))
	for _, v := range known {
		if v.Number == number {
			return v.WithCommitFrom(known...).Commit.OrNil(), v.Since
		}
	}
	return nil, 0
}

// listKnownVersions returns the versions in the last roll-out and the inventory of a node, with repetitions.
func listKnownVersions(s rollout.Saved, subject rollout.Subject) []rollout.Version {
	r, h := rolloutFor(s.Rollouts, subject), s.Inventories[subject]
	return append([]rollout.Version{r.To, r.From, h.InUse()}, h.Retained...)
}
