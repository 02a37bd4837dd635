package auth

import (
	"context"
	"net/netip"

	"github.com/supvisors/supvisors/internal/lib/caller"
)

// tlsKey marks the context of a request that has arrived over TLS.
type tlsKey struct{}

// RequirePrivateConnection returns a FORBIDDEN fault unless the caller uses TLS, loopback or the Unix socket.
func RequirePrivateConnection(ctx context.Context) error {
	address := caller.From(ctx).Address
	ip, _ := netip.ParseAddr(address) // The zero Addr is not a loopback address.
	if address == caller.Unix || ip.IsLoopback() || ctx.Value(tlsKey{}) != nil {
		return nil
	}
	return forbiddenFault("a secret must be sent over TLS, loopback or the Unix socket. " +
		"This value has crossed the network unencrypted, so replace it")
}
