package deploy

import (
	"testing"

	"github.com/supvisors/supvisors/internal/apps/rollout"
)

// Both sides of a partition can give a version the same number, and a client can report any sum for its file.
func TestClaimedSumHidesNoVersion(t *testing.T) {
	subject := rollout.NewSubject(rollout.App, "shop")
	c := clusterStatus{nodes: map[string]nodeStatus{}}
	var failed []failedVersion
	for node, sum := range map[string]string{"n1": "a", "n2": "a", "n3": "b"} {
		h := rollout.Inventory{Committed: rollout.Version{Number: 2, Sum: sum, FileSum: "claimed"}}
		c.nodes[node] = nodeStatus{Saved: rollout.Saved{Inventories: map[rollout.Subject]rollout.Inventory{subject: h}}}
		v := failedVersion{ManifestSum: sum}
		v.Number, v.Sum = 3, "claimed"
		failed = append(failed, v)
	}
	if got := c.listReleases(subject); len(got) != 2 {
		t.Errorf("listReleases() = %+v, want two versions", got)
	}
	if got := mergeFailed(failed, &rollout.Rollout{}); len(got) != 2 {
		t.Errorf("mergeFailed() = %+v, want two versions", got)
	}
}
