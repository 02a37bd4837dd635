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
