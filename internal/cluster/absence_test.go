package cluster

import (
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/lib/caller"
)

func TestOnlyASignalledShutdownExpires(t *testing.T) {
	signal := &NodeShutdown{By: caller.Caller{API: caller.Signal}}
	for name, tt := range map[string]struct {
		shutdown  *NodeShutdown
		isDrained bool
		want      DownKind
	}{
		"signal":  {signal, false, WasLost},
		"drained": {signal, true, WasShutDown},
		"command": {&NodeShutdown{}, false, WasShutDown},
	} {
		t.Run(name, func(t *testing.T) {
			l := operation(t, "", nil)
			l.delta("n2", Delta{Tick: &Tick{Counter: 1}})
			l.delta("n2", Delta{KeepUnmovable: &tt.isDrained})
			l.delta("n2", Delta{Shutdown: tt.shutdown})
			l.step(PeerLeft{Identifier: "n2", Ended: true})
			for _, want := range []DownKind{WasShutDown, tt.want} {
				l.wait(9 * time.Minute)
				l.step(LocalTick{})
				if got := l.c.View().Instance("n2").DownReason; got.Kind != want {
					t.Errorf("after %v, n2 %s", l.now.Sub(labStart), got)
				}
			}
		})
	}
}

func TestOnlyLossesAreCounted(t *testing.T) {
	l := operation(t, "", nil)
	for _, isPlanned := range []bool{false, true, false} {
		l.step(PeerLeft{Identifier: "n2", Ended: isPlanned})
		l.join("n2")
	}
	if got := l.c.View().Instance("n2").Losses; len(got) != 2 {
		t.Errorf("got the losses %v, want two", got)
	}
}
