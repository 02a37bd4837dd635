package e2e

import (
	"fmt"
	"slices"
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/daemontest"
)

// TestVotersByIdentity: the first three hosts that join are the voters. They agree over TLS, and go on when the secret changes.
func TestVotersByIdentity(t *testing.T) {
	t.Parallel()
	var nodes []*daemontest.Daemon
	for i := range 4 {
		n := fleetNode(t, fmt.Sprint("host", 4-i))
		if i == 0 {
			n.MustRun("cluster", "init", "-c", n.Path("conf"), "--yes")
		} else {
			n.MustRun("join", newJoinToken(nodes[0].Host, 1), "-c", n.Path("conf"), "--yes")
		}
		n.Write("rules.xml", `<root><application name="radar"><partition_policy>QUORUM</partition_policy></application></root>`)
		n.Write("conf", n.Read("conf")+"\nrules_files=@DIR@/rules.xml\n[program:radar]\ncommand=cat\nautostart=false\nstartsecs=0\n")
		nodes = append(nodes, n.Host.Start())
		together(t, nodes...)
	}
	var token int
	for _, owner := range []*daemontest.Daemon{nodes[3], nodes[0]} {
		var owners []struct {
			Token int `xmlrpc:"token"`
		}
		owner.Until("it starts radar", func() bool {
			// A start that fails for lack of a majority stays pending, so the next call finds the process running.
			var info struct {
				State string `xmlrpc:"statename"`
			}
			return owner.Call(nil, "supervisor.startProcess", "radar") == nil ||
				owner.Call(&info, "supervisor.getProcessInfo", "radar") == nil && info.State == "RUNNING"
		})
		if err := owner.Call(&owners, "ops.owners"); err != nil || len(owners) != 1 || owners[0].Token <= token {
			t.Fatalf("after the token %d: %+v, %v", token, owners, err)
		}
		token = owners[0].Token
		for _, call := range [][]any{{"ops.rotate_secret"}, {"supervisor.stopProcess", "radar"}} {
			if err := owner.Call(nil, call[0].(string), call[1:]...); err != nil {
				t.Fatal(err)
			}
		}
	}
	nodes[3].AwaitLog("the voters are host2, host3, host4", 1)
	for _, n := range slices.Backward(nodes) {
		n.Stop()
	}
}
