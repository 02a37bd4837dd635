package control

import (
	"context"
	"io"
	"testing"
	"testing/synctest"
	"time"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/rpc"
)

func refusalIn(state string) error {
	return rpc.NewFault(rpc.BadSupvisorsState, "invalid Supvisors state="+state+" - state expected in ['OPERATION']")
}

func TestRetryRepeatsOnlyRefusedCalls(t *testing.T) {
	for _, tt := range []struct {
		first error
		calls int
	}{
		{first: refusalIn("ELECTION"), calls: 2},
		{first: refusalIn("DISTRIBUTION"), calls: 2},
		{first: refusalIn("SYNCHRONIZATION"), calls: 1},
		{first: refusalIn("CONCILIATION"), calls: 1},
		{first: rpc.NewFault(rpc.BadSupvisorsState, "the cluster has no Master"), calls: 1},
		{first: rpc.NewFault(rpc.AbnormalTermination, "the cluster entered the state ELECTION"), calls: 1},
		{first: io.ErrUnexpectedEOF, calls: 1},
	} {
		synctest.Test(t, func(t *testing.T) {
			calls, results := 0, []error{tt.first, nil}
			err := new(ElectionWaiter).Retry(t.Context(), func() error {
				calls++
				return results[calls-1]
			})
			if calls != tt.calls || err != results[calls-1] {
				t.Errorf("after %v: got %v from %d calls, want %d calls", tt.first, err, calls, tt.calls)
			}
		})
	}
}

func TestCommandTimesOutOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var w ElectionWaiter
		began := time.Now()
		for range 2 {
			err := w.Retry(t.Context(), func() error { return refusalIn("ELECTION") })
			if waited := time.Since(began); faultCode(err) != rpc.BadSupvisorsState || waited != electionTimeout {
				t.Errorf("got %v after %s, want the refusal after %s", err, waited, electionTimeout)
			}
		}
	})
}

func TestStartWaitsForLocations(t *testing.T) {
	for name, want := range map[string]time.Duration{"shop:db": time.Second, "local:tool": 0} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			runner := Runner{Call: func(_ context.Context, _, method string, out any, _ ...any) error {
				state, doubt := "OPERATION", ""
				if time.Since(began) < time.Second {
					state, doubt = "ELECTION", "there is no Master"
				}
				switch method {
				case "ops.locate":
					*out.(*[]Location) = []Location{{Group: "shop", Name: "db", Node: "n1", Doubt: doubt}}
				case "supvisors.get_supvisors_state":
					return rpc.Assign(out, rpc.Map{{Name: "fsm_statename", Value: state}})
				}
				return nil
			}}
			report, _ := runner.Complete(t.Context(), ops.Start, ops.Request{Names: []string{name}})
			if waited := time.Since(began); !report.OK || waited != want {
				t.Errorf("%s: got %+v after %s, want success after %s", name, report, waited, want)
			}
		})
	}
}
