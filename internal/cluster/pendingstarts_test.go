package cluster

import (
	"encoding/json"
	"slices"
	"testing"

	"github.com/supvisors/supvisors/internal/process"
)

// TestManyPendingStarts checks that a peer always knows the pending starts, and that the traffic is linear in the
// number of starts.
func TestManyPendingStarts(t *testing.T) {
	l, names := largeStart(t, 1000)
	known, sent := l.c.Report().Modes, 0
	for i, name := range names {
		l.now = l.now.Add(batchInterval)
		l.process("n3", name, process.Starting)
		for _, e := range l.effects {
			if share, is := e.(Share); is {
				data, _ := json.Marshal(share.Delta)
				var d Delta
				if err := json.Unmarshal(data, &d); err != nil {
					t.Fatal(err)
				}
				known, _ = d.ModesAfter(known)
				sent += len(data)
			}
		}
		if got := slices.Sorted(slices.Values(process.Names(known.PendingStarts))); !slices.Equal(got, names[i+1:]) {
			t.Fatalf("after %s the peer has %d names", name, len(got))
		}
	}
	if sent > 200*len(names) {
		t.Errorf("%d bytes for each start", sent/len(names))
	}
}
