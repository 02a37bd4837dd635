package keypolicy

import (
	"slices"

	"github.com/supvisors/supvisors/internal/access/auth"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/rest/device"
)

// For returns the rules by which a key-protected API on l admits clients that have no key.
func For(l *base.Listener) device.Door {
	d := device.Door{
		Known:         auth.LoginStatus,
		TrustLoopback: l.Rest.TrustLoopback,
		Hosts:         append(slices.Clone(l.Names), l.AllowedHosts...),
		Origins:       l.Rest.Origins,
	}
	if !l.Rest.TrustAsked {
		d.Asks = l.RequiresLogin
	}
	return d
}
