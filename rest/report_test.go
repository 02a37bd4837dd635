package rest_test

import (
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/rpc"
)

func TestFailedOperationHasFailingStatus(t *testing.T) {
	s := newSite(t, nil)
	for _, c := range []struct {
		report ops.Report
		status int
	}{
		{ops.Report{OK: true, Events: []ops.Event{{Status: rpc.NotRunning}}}, 200},
		{ops.Report{Events: []ops.Event{{Status: rpc.BadName}}}, 400},
		{ops.Report{Error: "the node is unreachable"}, 400},
		{ops.Report{Events: []ops.Event{{Status: rpc.Success}, {Status: rpc.Forbidden}}}, 403},
		{ops.Report{Code: rpc.Forbidden}, 403},
	} {
		s.value = c.report
		want, err := rpc.AppendJSON(nil, c.report)
		if err != nil {
			t.Fatal(err)
		}
		check := func(target, body string, status int) {
			reply := s.do("POST", target, body)
			if reply.StatusCode != status || strings.TrimSpace(reply.Text) != string(want) {
				t.Errorf("POST %s: got %d %s, want %d %s", target, reply.StatusCode, reply.Text, status, want)
			}
		}
		for _, verb := range []string{"start", "stop", "restart"} {
			check("/ops/"+verb+"?names=shop", "", c.status)
			check("/rpc/ops."+verb, `[{"names": ["shop"]}]`, 200)
		}
	}
}

func TestIncompleteDrainHasFailingStatus(t *testing.T) {
	s := newSite(t, nil)
	for _, c := range []struct {
		change ops.NodeChange
		status int
	}{
		{ops.NodeChange{Node: "n1", Processes: []ops.ProcessChange{{Node: "n2"}}, Warnings: []string{"a file"}}, 200},
		{ops.NodeChange{Node: "n1", Processes: []ops.ProcessChange{{Node: "n1"}}}, 400},
		{ops.NodeChange{Node: "n1", Processes: []ops.ProcessChange{{Reason: "it is FATAL"}}}, 400},
		{ops.NodeChange{Node: "n1", Error: "it does not respond"}, 400},
	} {
		s.value = []ops.NodeChange{{Node: "n3"}, c.change}
		for _, verb := range []string{"drain", "undrain", "remove_node"} {
			if reply := s.do("POST", "/ops/"+verb+"/n1", ""); reply.StatusCode != c.status {
				t.Errorf("%s: got %d %s, want %d", verb, reply.StatusCode, reply.Text, c.status)
			}
		}
		if reply := s.do("POST", "/rpc/ops.drain", `["n1"]`); reply.StatusCode != 200 {
			t.Errorf("got %d %s below /rpc, want 200", reply.StatusCode, reply.Text)
		}
	}
}
