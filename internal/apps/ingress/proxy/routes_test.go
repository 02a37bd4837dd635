package proxy

import (
	"testing"

	"github.com/supvisors/supvisors/internal/apps/ingress/route"
	"github.com/supvisors/supvisors/internal/process/domain"
)

// During a roll-out, only the replicas have the entries that they serve.
func TestUnreachableReplicaKeepsItsEntries(t *testing.T) {
	program := route.Program{App: "shop", Name: "web", Replicas: []route.Replica{
		{Node: "n2", Entries: []domain.Entry{{Name: "shop.test"}, {Name: "both.test", IsPlain: true}}},
		{Node: "n1", Entries: []domain.Entry{{Name: "both.test"}}},
	}}
	for name, peers := range map[string][]route.Peer{
		"lost peer":    {{Node: "n2", Key: []byte("key"), IsLost: true}},
		"unknown peer": nil,
	} {
		rs := newRoutes(route.Table{Node: "n1", Peers: peers, Programs: []route.Program{program}}, &routes{})
		if l := rs.find(newResource("shop.test", "/")); l == nil || len(l.replicas) > 0 {
			t.Errorf("%s: the location of shop.test is %+v, want one without replicas", name, l)
		}
		if l := rs.find(newResource("both.test", "/")); l == nil || len(l.replicas) != 1 || l.isPlain {
			t.Errorf("%s: the location of both.test is %+v, want that of the local replica", name, l)
		}
	}
}
