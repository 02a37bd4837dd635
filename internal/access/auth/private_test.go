package auth

import (
	"context"
	"testing"

	"github.com/supvisors/supvisors/internal/lib/caller"
)

func TestRequirePrivateConnection(t *testing.T) {
	for address, want := range map[string]bool{caller.Unix: true, "127.0.0.1": true, "::1": true, "192.0.2.1": false} {
		ctx := caller.With(t.Context(), caller.Caller{Address: address})
		if err := RequirePrivateConnection(ctx); (err == nil) != want {
			t.Errorf("%s without TLS: %v", address, err)
		}
		if err := RequirePrivateConnection(context.WithValue(ctx, tlsKey{}, true)); err != nil {
			t.Errorf("%s with TLS: %v", address, err)
		}
	}
}
