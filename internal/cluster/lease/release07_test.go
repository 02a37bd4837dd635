package lease

import (
	"encoding/json"
	"strings"
	"testing"
	"time"
)

func TestSavedStateHasFlagForRelease07(t *testing.T) {
	runOwned(t, defaultLease, func(w *world, owner *host) {
		data, err := json.Marshal(owner.disk)
		if err != nil || !strings.Contains(string(data), `"knows_releases":true`) {
			w.violate("the stored state is %s, with the error %v, want knows_releases in it", data, err)
		}
	})
}

func (w *world) requireDuration(h *host, want time.Duration) {
	if got := h.core.View().Duration; got != want {
		w.violate("%s has a lease of %v, want %v", h.name, got, want)
	}
}

func TestUpgradeKeepsTheLease(t *testing.T) {
	runOwned(t, release07ShortLease, func(w *world, owner *host) {
		for _, h := range w.hosts {
			w.upgrade(h)
			w.requireLeaseKept(owner, 3*time.Second)
		}
		for _, h := range w.hosts {
			w.requireDuration(h, defaultLease)
			if h.core.ticks(1) != TickPeriod(defaultLease) {
				w.violate("%s keeps the pace of the short lease", h.name)
			}
		}
	})
}
