package control

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/rpc"
)

func TestStartWaitsForBriefConflict(t *testing.T) {
	for _, tt := range []struct {
		conflict, wantWait time.Duration
		wantSequence       bool
	}{
		{conflict: 0, wantWait: 0, wantSequence: true},
		{conflict: time.Second, wantWait: time.Second, wantSequence: true},
		{conflict: time.Hour, wantWait: conflictTimeout, wantSequence: false},
	} {
		synctest.Test(t, func(t *testing.T) {
			began, usesSequence := time.Now(), false
			runner := Runner{Call: func(_ context.Context, _, method string, out any, _ ...any) error {
				switch method {
				case "ops.locate":
					isRuled := time.Since(began) >= tt.conflict
					web := Location{Group: "shop", Name: "web", Node: "n1", IsSequenced: true, IsRuled: isRuled}
					*out.(*[]Location) = []Location{web}
				case "supervisor.getAllProcessInfo":
					return rpc.Assign(out, []any{rpc.Map{{Name: "group", Value: "shop"}, {Name: "name", Value: "web"}}})
				case ops.SequenceMethod:
					usesSequence = true
				}
				return nil
			}}
			_, err := runner.Complete(t.Context(), ops.Start, ops.Request{Names: []string{"shop:*"}})
			if waited := time.Since(began); err != nil || waited != tt.wantWait || usesSequence != tt.wantSequence {
				t.Errorf("conflict of %s: got error %v and sequence %t after %s, want sequence %t after %s",
					tt.conflict, err, usesSequence, waited, tt.wantSequence, tt.wantWait)
			}
		})
	}
}
