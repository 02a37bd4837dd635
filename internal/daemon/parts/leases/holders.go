package leases

import (
	"slices"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/node/enroll"
)

// describeVoters returns what the cluster needs to know to keep the key of its authority on two voters.
func describeVoters(view *cluster.View, nicks []string) enroll.Voters {
	voters := enroll.Voters{Nicks: nicks, IsUpgrading: mayHaveRelease07(view)}
	for _, n := range view.Instances {
		isServing := n.State == cluster.InstanceRunning && n.Availability.IsMember() && !n.KeepUnmovable
		if isServing && slices.Contains(nicks, n.Nick) {
			voters.Serving = append(voters.Serving, n.Nick)
		}
	}
	return voters
}
