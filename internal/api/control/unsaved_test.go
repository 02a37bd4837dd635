package control

import (
	"context"
	"io"
	"slices"
	"testing"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/rpc"
)

func TestDescribeUnsaved(t *testing.T) {
	// The node "old" has an earlier release. Every other node has the same requests only in memory.
	call := func(_ context.Context, node, _ string, out any, _ ...any) error {
		if node == "old" {
			return rpc.NewFault(rpc.UnknownMethod, "")
		}
		*out.(*ops.Unsaved) = ops.Unsaved{Node: node, Names: []string{"report", "shop:*", "shop:db"}}
		return nil
	}
	for _, test := range []struct {
		name, node, method string
		args               []any
		err                error
		want               []string
	}{
		{name: "process", method: "supervisor.stopProcess", args: []any{"report"}, want: []string{"report"}},
		{name: "other process", method: "supervisor.stopProcess", args: []any{"web"}},
		{name: "other node", node: "n2", method: "ops.resumeJob", args: []any{"report:report"}, want: []string{"report"}},
		{name: "earlier release", node: "old", method: "supervisor.stopAllProcesses"},
		{name: "all", method: "supervisor.stopAllProcesses", want: []string{"report", "shop:*", "shop:db"}},
		{
			name:   "application",
			method: "supvisors.start_application",
			args:   []any{0, "shop"},
			want:   []string{"shop:*", "shop:db"},
		},
		{
			name:   "sequence",
			method: ops.SequenceMethod,
			args:   []any{ops.SequenceRequest{Names: []string{"shop:db"}}},
			want:   []string{"shop:db"},
		},
		{name: "signal", method: "supervisor.signalProcess", args: []any{"report", "HUP"}},
		{name: "unanswered", method: "supervisor.stopAllProcesses", err: io.EOF},
		{name: "forbidden", method: "supervisor.stopAllProcesses", err: rpc.NewFault(rpc.Forbidden, "")},
	} {
		t.Run(test.name, func(t *testing.T) {
			var log RequestLog
			log.Record(test.node, test.method, test.args, test.err)
			var want []string
			if test.want != nil {
				want = []string{ops.Unsaved{Node: test.node, Names: test.want}.Warning()}
			}
			if got := log.DescribeUnsaved(t.Context(), call); !slices.Equal(got, want) {
				t.Errorf("got %q, want %q", got, want)
			}
		})
	}
}
