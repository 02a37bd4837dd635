package cluster

import (
	"fmt"
	"slices"
	"testing"
)

func TestViewsShareIndexUntilNodesChange(t *testing.T) {
	l := operation(t, shopRules, nil, "shop:db")
	first := l.c.View()
	l.delta("n2", Delta{Tick: &Tick{Counter: 1}})
	if !first.isIndexed() || l.c.View().index != first.index {
		t.Error("the views before and after a tick do not share an index")
	}

	added := l.c.addDiscoveredNode(Identity{Identifier: "host:4", Nick: "four"})
	checkLookups(t, l.c.View())
	added.id.Nick = "n2"
	l.c.touchNode(added)
	checkLookups(t, l.c.View())
	l.c.forgetNode(added)
	l.c.addDiscoveredNode(Identity{Identifier: "host:5", Nick: "five"})
	last := l.c.View()
	checkLookups(t, last)
	if last.Instance("host:4") != nil || last.InstancesWithNick("four") != nil || first.Instance("host:5") != nil {
		t.Error("a view finds a node that it does not have")
	}
}

func TestViewWithoutCoreFindsNodes(t *testing.T) {
	v := &View{}
	for i := range 3 {
		v.Instances = append(v.Instances, &InstanceView{Identity: Identity{Identifier: fmt.Sprint(i), Nick: "same"}})
		checkLookups(t, v)
	}
}

func TestProcessIsFoundOnEachSubsetOfNodes(t *testing.T) {
	names := []nodeNames{{identifier: "a"}, {identifier: "b"}, {identifier: "c"}, {identifier: "d"}}
	for subset := range 1 << len(names) {
		p, want := &ProcessView{index: newNodeIndex(names)}, map[string]*ProcessInfo{}
		for i, n := range names {
			if subset&(1<<i) != 0 {
				want[n.identifier] = &ProcessInfo{}
				p.Infos = append(p.Infos, ProcessAt{Identifier: n.identifier, Info: want[n.identifier]})
			}
		}
		for _, identifier := range []string{"a", "b", "c", "d", "unknown"} {
			if p.At(identifier) != want[identifier] {
				t.Errorf("the subset %04b has the wrong status for %s", subset, identifier)
			}
		}
	}
}

// checkLookups compares the lookups of a View with a search of its nodes.
func checkLookups(t *testing.T, v *View) {
	t.Helper()
	for _, n := range v.Instances {
		namesakes := matching(v.Instances, func(m *InstanceView) bool { return m.Nick == n.Nick })
		if v.Instance(n.Identifier) != n || !slices.Equal(v.InstancesWithNick(n.Nick), namesakes) {
			t.Fatalf("the view does not find %s with the nick %s", n.Identifier, n.Nick)
		}
	}
}
