package e2e

import (
	"fmt"
	"slices"
	"testing"
)

// TestVotersByIdentity: the first three hosts that join are the voters. They agree over TLS, and go on when the secret changes.
func TestVotersByIdentity(t *testing.T) {
	t.Parallel()
	var nodes []*running
	for i := range 4 {
		n := fleetNode(t, fmt.Sprint("host", 4-i))
		if i == 0 {
			n.must("cluster", "init", "-c", n.path("conf"), "--yes")
		} else {
			n.must("join", nodes[0].joinToken(1), "-c", n.path("conf"), "--yes")
		}
		n.write("rules.xml", `<root><application name="radar"><partition_policy>QUORUM</partition_policy></application></root>`)
		n.write("conf", n.read("conf")+"\nrules_files=@DIR@/rules.xml\n[program:radar]\ncommand=cat\nautostart=false\nstartsecs=0\n")
		nodes = append(nodes, n.place.start())
		together(t, nodes...)
	}
	var token int
	for _, owner := range []*running{nodes[3], nodes[0]} {
		var owners []struct {
			Token int `xmlrpc:"token"`
		}
		owner.until("it starts radar", func() bool { return owner.call(nil, "supervisor.startProcess", "radar") == nil })
		if err := owner.call(&owners, "ops.owners"); err != nil || len(owners) != 1 || owners[0].Token <= token {
			t.Fatalf("after the token %d: %+v, %v", token, owners, err)
		}
		token = owners[0].Token
		for _, call := range [][]any{{"ops.rotate_secret"}, {"supervisor.stopProcess", "radar"}} {
			if err := owner.call(nil, call[0].(string), call[1:]...); err != nil {
				t.Fatal(err)
			}
		}
	}
	nodes[3].logged("the voters are host2, host3, host4", 1)
	for _, n := range slices.Backward(nodes) {
		n.stop()
	}
}
