package deploy

import (
	"testing"

	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/lib/git"
)

func TestCopyWithoutCommitDoesNotHideIt(t *testing.T) {
	const subject = "app shop"
	want := git.Commit{Hash: "a"}
	c := clusterStatus{nodes: map[string]nodeStatus{}}
	for node, commit := range map[string]git.Commit{"n1": {}, "n2": want} {
		h := rollout.Inventory{Retained: []rollout.Version{{Number: 1, Sum: "s", Commit: commit}}}
		c.nodes[node] = nodeStatus{Saved: rollout.Saved{Inventories: map[rollout.Subject]rollout.Inventory{subject: h}}}
	}
	if rows := c.listReleases(subject); len(rows) != 1 || rows[0].Commit == nil {
		t.Errorf("got the releases %+v, want one with a commit", rows)
	}
	if v, err := c.earlierVersion(subject, 1); v.Commit != want {
		t.Errorf("the target of a rollback is %+v, %v; want its commit", v, err)
	}
	failed := make([]failedVersion, 2)
	failed[1].Commit = want
	if got := mergeFailed(failed, &rollout.Rollout{}); len(got) != 1 || got[0].Commit != want {
		t.Errorf("got the failed versions %+v, want one with a commit", got)
	}
}
