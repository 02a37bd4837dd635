package e2e

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/api/doctor"
)

// A node without rules starts a second copy of a process under QUORUM. Both nodes must raise the alarm.
func TestDuplicatesUnderQuorum(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 2)
	for _, n := range c.Nodes {
		conf := strings.Replace(n.Read("conf"), "=LIST\n", "=LIST\ncore_identifiers=node1\n", 1)
		conf = strings.Replace(conf, "play only "+c.Shared.Dir+"/lock", "play idle", 1)
		n.Write("conf", conf+"[notify:ops]\ncommand=/usr/bin/touch @DIR@/notified\nwhen=conflict\ngather=0\n")
	}
	const quorum = `<application name="app"><partition_policy>QUORUM</partition_policy>`
	c.Nodes[0].Write("rules.xml", strings.Replace(c.Nodes[0].Read("rules.xml"), `<application name="app">`, quorum, 1))
	c.Nodes[1].Write("rules.xml", "<root/>")
	c.Start(0)
	c.Start(1)
	defer c.Stop()
	c.AwaitAgreement(0, 1)
	c.Nodes[0].AwaitLog("spawned: 'only'", 1)
	c.Nodes[1].MustCall(nil, "supervisor.startProcess", "app:only")

	const want = "it is exclusive, but runs more than once: on node1, node2"
	for i, n := range c.Nodes {
		n.Until(fmt.Sprintf("doctor on node%d says %q", i+1, want), func() bool {
			var problems []doctor.Problem
			n.MustCall(&problems, "ops.doctor")
			return strings.Contains(fmt.Sprint(problems), want)
		})
		var conflicts []any
		n.MustCall(&conflicts, "supvisors.get_conflicts")
		if len(conflicts) != 1 {
			t.Errorf("node%d: got the conflicts %v, want app:only", i+1, conflicts)
		}
	}
	c.Until("the Master has sent the notification", func() bool {
		_, err := os.Stat(c.Nodes[0].Path("notified"))
		return err == nil
	})
}
