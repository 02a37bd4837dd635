package doctor

import (
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/node/gossip"
)

func TestPeersReportCloneOnce(t *testing.T) {
	clones := []gossip.Clone{{Name: "h2:61000", Source: "10.0.0.9", Original: "10.0.0.2:61000"}}
	found := append(FoundBy("n1", Clones(nodes(), clones)), FoundBy("n3", Clones(nodes(), clones))...)
	want(t, Merge("n1", found),
		"error names n2: the host at 10.0.0.9 is excluded as a clone: it has the same name as n2, which runs at 10.0.0.2:61000")
}

// A clone must not advise starting the programs that run on its original.
func TestCloneReportsOnlyItsExclusion(t *testing.T) {
	v := nodes()
	v.Self.State, v.Self.Problem = cluster.InstanceStopped, "its name is in use by the node at 10.0.0.7"
	down := Problem{Severity: Error, Name: "shop:db", LacksNode: true}
	found := Merge("n1", FoundBy("n1", append(Nodes(v, Peers{}, time.Now()), down)))
	if len(found) != 1 || !strings.Contains(found[0].Hint, "do not use revoke") {
		t.Errorf("found %+v", found)
	}
}
