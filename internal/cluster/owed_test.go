package cluster

import (
	"encoding/json"
	"fmt"
	"slices"
	"testing"

	"github.com/supvisors/supvisors/internal/process"
)

// TestLongOwed: a peer knows at each moment what is still to be started, and is told bytes in proportion to the number of starts.
func TestLongOwed(t *testing.T) {
	names := make([]string, 1000)
	for i := range names {
		names[i] = fmt.Sprintf("shop:work_%03d", i)
	}
	l := operation(t, `<application name="shop"><programs><program pattern="work_"><identifiers>n3</identifiers><start_sequence>1</start_sequence>
		</program></programs></application>`, nil, names...)
	l.ask(StartApplication{Name: "shop"})
	known, sent := l.c.Report().Modes, 0
	for i, name := range names {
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
		if got := slices.Sorted(slices.Values(process.Names(known.Owed))); !slices.Equal(got, names[i+1:]) {
			t.Fatalf("after %s the peer has %d names", name, len(got))
		}
	}
	if sent > 200*len(names) {
		t.Errorf("%d bytes for each start", sent/len(names))
	}
}
