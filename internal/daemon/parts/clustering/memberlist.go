package clustering

import (
	"cmp"
	"maps"
	"net"
	"slices"
	"strconv"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/node/certs"
)

// expectedNodes returns the value of cluster.Config.Members: this node under its current name, and the other members
// that were not removed.
func (r *resources) expectedNodes() []cluster.Identity {
	if r.Identity == nil {
		return nil
	}
	self := certs.Member{Nick: r.Cluster.Nick(), Identifier: r.Cluster.Options.Self}
	self.Joined = r.Identity.Shared().Nodes[r.Identity.Node.Key()].Joined
	return identitiesOf(append(r.Identity.Remaining(), self))
}

// isolatedNodes returns the revoked nodes that the cluster lists as ISOLATED. It forgets those that were also removed.
func isolatedNodes(known certs.Shared) []cluster.Identity {
	revoked := slices.Collect(maps.Values(known.RevokedByIdentifier()))
	return identitiesOf(slices.DeleteFunc(revoked, func(m certs.Member) bool { return m.Removed }))
}

// identitiesOf converts members for the cluster core, in the order in which they joined.
func identitiesOf(members []certs.Member) []cluster.Identity {
	byAge := func(a, b certs.Member) int {
		return cmp.Or(cmp.Compare(a.Joined, b.Joined), cmp.Compare(a.Identifier, b.Identifier))
	}
	var list []cluster.Identity
	for _, m := range slices.SortedFunc(slices.Values(members), byAge) {
		id := cluster.Identity{Identifier: m.Identifier, Nick: m.Nick}
		if host, port, err := net.SplitHostPort(m.Identifier); err == nil {
			id.Host = host
			id.Port, _ = strconv.Atoi(port)
		}
		list = append(list, id)
	}
	return list
}
