package ingress

import (
	"testing"

	"github.com/supvisors/supvisors/internal/cluster"
)

func TestPeerLinksFollowChangedPeers(t *testing.T) {
	whole, cut, lost := threeNodes(), threeNodes(), threeNodes()
	cut.Instances[1] = whole.Instances[1] // Views share the nodes that have not changed.
	cut.Instance("n3").Modes.Instances["n2"] = cluster.InstanceStopped
	lost.Instance("n3").Modes.Instances = nil
	lost.Instance("n3").State = cluster.InstanceStopped
	var links peerLinks
	for i, c := range []clusterState{whole, cut, cut, whole, cut, lost, whole} {
		links.update(c.View)
		if got, want := links.isLostToPeer(c.Instance("n2")), c.View == cut.View; got != want {
			t.Errorf("in view %d, n2 is lost to a peer: %v, want %v", i, got, want)
		}
	}
}
