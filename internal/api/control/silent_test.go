package control

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rpc"
)

func TestStartWaitsForSilentNode(t *testing.T) {
	const silence = 10 * time.Second
	for _, test := range []struct {
		name, word      string
		isLost, answers bool
		wantOK          bool
		wantStart       bool
		wantWait        time.Duration
	}{
		{name: "lost", word: "shop:*", isLost: true, wantOK: true, wantStart: true, wantWait: silence},
		{name: "answers", word: "shop:*", answers: true, wantOK: true, wantWait: silence},
		{name: "undecided", word: "shop:*", wantWait: silenceTimeout},
		{name: "all", word: "all", wantOK: true},
	} {
		synctest.Test(t, func(t *testing.T) {
			began, hasStarted := time.Now(), false
			runner := Runner{Call: func(_ context.Context, _, method string, out any, _ ...any) error {
				isOver := time.Since(began) >= silence
				web := rpc.Map{{Name: "group", Value: "shop"}, {Name: "name", Value: "web"}}
				switch method {
				case "ops.locate":
					l := Location{Group: "shop", Name: "web", Node: "n1", Running: []string{"n2"}}
					if isOver && test.isLost {
						l.Running = nil
					}
					*out.(*[]Location) = []Location{l}
				case "ops.on":
					answer := rpc.Member{Name: "error", Value: "it does not respond"}
					if isOver && test.answers {
						running := append(web, rpc.Member{Name: "state", Value: int(process.Running)})
						answer = rpc.Member{Name: "value", Value: []any{running}}
					}
					return rpc.Assign(out, []any{rpc.Map{{Name: "node", Value: "n2"}, answer}})
				case "supervisor.getAllProcessInfo":
					return rpc.Assign(out, []any{web})
				case "supervisor.startProcessGroup":
					hasStarted = true
					*out.(*any) = []any{}
				}
				return nil
			}}
			report, _ := runner.Complete(t.Context(), ops.Start, ops.Request{Names: []string{test.word}})
			waited := time.Since(began)
			if report.OK != test.wantOK || hasStarted != test.wantStart || waited != test.wantWait {
				t.Errorf("%s: got %+v after %s, started: %t", test.name, report, waited, hasStarted)
			}
		})
	}
}
