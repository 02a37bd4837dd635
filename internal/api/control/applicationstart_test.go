package control

import (
	"testing"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/rpc"
)

func TestJudgeSequence(t *testing.T) {
	failures := []ops.SequenceFailure{{Name: "shop:db"}}
	for _, test := range []struct {
		name        string
		result      ops.SequenceResult
		refusal     error
		wantOK      bool
		wantCode    int
		wantReasons int
	}{
		{name: "up", result: ops.SequenceResult{IsUp: true}, wantOK: true},
		{name: "partly up", result: ops.SequenceResult{IsUp: true, Failures: failures}, wantReasons: 1},
		{name: "down", wantReasons: 1},
		{
			name:    "only steps",
			result:  ops.SequenceResult{IsFinished: true},
			refusal: rpc.NewFault(rpc.NotRunning),
			wantOK:  true,
		},
		{
			name:     "already up",
			result:   ops.SequenceResult{IsUp: true},
			refusal:  rpc.NewFault(rpc.AlreadyStarted),
			wantOK:   true,
			wantCode: rpc.AlreadyStarted,
		},
	} {
		got := judgeSequence("shop", test.result, test.refusal)
		if got.OK != test.wantOK || got.Code != test.wantCode || len(got.Failures)+len(got.Problems) != test.wantReasons {
			t.Errorf("%s: got %+v", test.name, got)
		}
	}
}
