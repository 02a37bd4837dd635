package control

import (
	"context"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/rpc"
)

func TestFindUnsaved(t *testing.T) {
	// The node "python" runs Supervisor, and "old" runs 0.7. Every other node has the same changes only in memory.
	names := []string{"report", "shop:*", "shop:db"}
	call := func(_ context.Context, node, method string, out any, _ ...any) error {
		unsaved := ops.Unsaved{Node: node, Names: names, Changes: []ops.Change{{Kind: ops.ChangeOfProgram, Name: "web"}}}
		for _, name := range names {
			unsaved.Changes = append(unsaved.Changes, ops.Change{Kind: ops.ChangeOfProcess, Name: name})
		}
		switch {
		case node == "python", method == "ops.on":
			return rpc.NewFault(rpc.UnknownMethod, "")
		case method == "ops.locate":
			*out.(*[]Location) = []Location{{Group: "shop", Name: "db"}}
			return nil
		case node == "old":
			unsaved.Changes = nil
		}
		*out.(*ops.Unsaved) = unsaved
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
		{name: "Supervisor", node: "python", method: "supervisor.stopAllProcesses"},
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
		{name: "disable", method: "supvisors.disable", args: []any{"web"}, want: []string{"web"}},
		{name: "0.7", node: "old", method: "supervisor.stopAllProcesses", want: []string{"report"}},
		{name: "signal", method: "supervisor.signalProcess", args: []any{"report", "HUP"}},
		{name: "unanswered", method: "supervisor.stopAllProcesses", err: io.EOF},
		{name: "forbidden", method: "supervisor.stopAllProcesses", err: rpc.NewFault(rpc.Forbidden, "")},
	} {
		t.Run(test.name, func(t *testing.T) {
			var log RequestLog
			log.Record(test.node, test.method, test.args, test.err)
			var want []ops.Event
			if test.want != nil {
				want = []ops.Event{{
					Kind:   ops.EventResult,
					Name:   strings.Join(test.want, ", "),
					Status: ops.StatusIncomplete,
					Text:   ops.DescribeUnsaved(test.node),
				}}
			}
			if got := log.FindUnsaved(t.Context(), call); !slices.Equal(got, want) {
				t.Errorf("got %+v, want %+v", got, want)
			}
		})
	}
}
