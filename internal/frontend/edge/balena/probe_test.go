package balena

import (
	"context"
	"testing"
)

// laggingPeer is a cluster with one peer that accepts connections, but lacks this node's state.
type laggingPeer struct {
	standalone
	isFrozen bool
}

func (laggingPeer) canHavePeers() bool                          { return true }
func (laggingPeer) peers() map[string]string                    { return map[string]string{"n2": "n2:9001"} }
func (l laggingPeer) isResponding(context.Context, string) bool { return !l.isFrozen }

// A watchdog restarts an unhealthy node, so the fault of another node must not fail the check.
func TestFrozenPeerKeepsNodeHealthy(t *testing.T) {
	for _, isFrozen := range []bool{true, false} {
		d := &Device{topology: laggingPeer{isFrozen: isFrozen}}
		d.probe = &probe{d: d}
		d.probe.on.Store(true)
		d.probe.reach.Store(&Reach{})
		d.probe.laggingRounds.Store(&map[string]int{})
		for range maxLaggingRounds + 1 {
			d.probe.countLaggingPeers(t.Context(), map[string]bool{"n2": true})
		}
		if check := d.checkReport(); check.OK != isFrozen {
			t.Errorf("with isFrozen=%v, got %+v", isFrozen, check)
		}
	}
}
