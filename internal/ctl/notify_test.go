package ctl

import (
	"testing"

	"github.com/supvisors/supvisors/rpc"
)

func TestNotifyTest(t *testing.T) {
	server := newFake(t, map[string]any{
		"supervisor.getVersion":    "3.0",
		`ops.notify_test ["good"]`: true,
		`ops.notify_test ["bad"]`:  map[string]any{"fault": []any{rpc.Failed, "FAILED: it answers 404 Not Found"}},
	})
	for name, want := range map[string]result{
		"good":       {out: "good: accepted the test message\n"},
		"bad":        {errOut: "error: it answers 404 Not Found\n", exit: 1},
		"old-daemon": {errOut: "notify-test" + lacksCommand, exit: 1},
	} {
		t.Run(name, func(t *testing.T) {
			if got := runWith(t, "", "-s", server.url, "notify-test", name); got != want {
				t.Errorf("got %+v, want %+v", got, want)
			}
		})
	}
}
