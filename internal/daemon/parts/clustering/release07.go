package clustering

import (
	"errors"
	"slices"

	"github.com/supvisors/supvisors/internal/cluster"
)

// inferManaged07 stands in for the answer of a peer with release 0.7, which does not serve managedPath. It takes a group
// as managed if the cluster has started or stopped one of its processes on that peer, or if one needs a lease there.
func inferManaged07(v *cluster.View, peer *cluster.InstanceView) (answer managedAnswer, err error) {
	if peer.State != cluster.InstanceRunning {
		return answer, errors.New("the processes of the peer are not known yet")
	}
	isManaged := func(p *cluster.ProcessView) bool {
		info := p.At(peer.Identifier)
		return info != nil && !info.IsReplica && (info.ByCluster || info.Leased)
	}
	for _, app := range v.Applications {
		if slices.ContainsFunc(app.Processes, isManaged) {
			answer.Managed = append(answer.Managed, app.Name)
		}
	}
	return answer, nil
}
