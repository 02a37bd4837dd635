package node

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
)

func TestNodeFindsItselfWithSlowLookups(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		delays := map[string]time.Duration{"silent": time.Hour, "self": 3 * lookupTimeout}
		isSelf := func(ctx context.Context, id cluster.Identity) bool {
			select {
			case <-time.After(delays[id.Host]):
				return id.Host == "self"
			case <-ctx.Done():
				return false
			}
		}
		found := selectLocal(t.Context(), []cluster.Identity{{Host: "silent"}, {Host: "other"}, {Host: "self"}}, isSelf)
		if len(found) != 1 || found[0].Host != "self" {
			t.Errorf("got %v, want the host self", found)
		}
	})
}
