package ctl

import (
	"slices"
	"strings"
	"testing"
)

func TestUpgradeChecksReleases(t *testing.T) {
	for _, c := range []struct {
		name, daemon, peer, want string
		isRefused                bool
	}{
		{"older daemon", "0.6.0", "0.7.0", "the daemon runs 0.6, and this release works only with 0.7", true},
		{"older member", "0.7.0", "0.5.0", "n2 runs 0.5, and this release works only with 0.7", true},
		{"absent member", "0.7.0", "", "the release of n2 is not known", false},
	} {
		t.Run(c.name, func(t *testing.T) {
			server := newFake(t, map[string]any{
				"ops.info": map[string]any{"version": c.daemon, "last_error": "the test ends here"},
				"ops.nodes": []any{
					map[string]any{"name": "n1", "version": c.daemon}, map[string]any{"name": "n2", "version": c.peer},
				},
				"ops.upgrade": true,
			})
			got := runWith(t, "", "-s", server.url, "upgrade")
			server.mu.Lock()
			defer server.mu.Unlock()
			hasBegun := slices.ContainsFunc(server.calls, func(call string) bool { return strings.Contains(call, upgradeMethod) })
			if hasBegun == c.isRefused || (got.exit == exitTryLater) != c.isRefused || !strings.Contains(got.out+got.errOut, c.want) {
				t.Errorf("got %+v after the calls %q, want %q", got, server.calls, c.want)
			}
		})
	}
}
