package ctl

import (
	"strings"
	"testing"
	"time"
)

func TestLostConnectionNamesUpgrade(t *testing.T) {
	for want, age := range map[string]time.Duration{errUpgraded.Error(): -time.Hour, "RemoteDisconnected": time.Hour} {
		replies := liveReplies()
		replies["supervisor.getPID"] = map[string]any{"disconnect": true}
		replies["ops.info"] = map[string]any{"upgrades": 1, "since": float64(time.Now().Add(-age).Unix())}
		r := runWith(t, "", "-s", newFake(t, replies).url, "pid")
		if !strings.Contains(r.out, want) || r.exit == 0 {
			t.Errorf("got %+v, want a failure with %q", r, want)
		}
	}
}
