package device

import (
	"net/http"

	"github.com/supvisors/supvisors/rest/internal/dispatch"
)

// access is the permission level that a route requires.
type access int

const (
	public access = iota // The route needs no credentials.
	anyKey               // The route accepts any valid key.
	ownApp               // The route needs a key that covers the requested application.
	global               // The route needs the global key.

	// operate is a flag for state-changing routes that users with the operate role may call, as in anyKey |
	// operate.
	operate access = 1 << 4
)

// permits reports whether the scope satisfies a route's access level. coversApp checks the application later.
func (s Scope) permits(a access, readOnly bool) bool {
	switch {
	case a == public || s.Global || s.Read && readOnly:
		return true
	case a == global:
		return false
	}
	return s.App != ""
}

// coversApp reports whether the scope grants access to an application.
func (s Scope) coversApp(app string, readOnly bool) bool {
	return s.Global || s.App == app || s.Read && readOnly
}

// canSeeSecrets reports whether the scope may see an application's secrets. An empty app means the node's
// secrets.
func (s Scope) canSeeSecrets(app string) bool {
	return !s.Keyless && (s.Global || app != "" && s.App == app)
}

// authenticate returns the scope of the request's client, or an error that explains the rejection.
func (h *Handler) authenticate(r *http.Request) (Scope, error) {
	return dispatch.Caller(h.authenticator, r, h.cfg.Device.Scope, Scope{Global: true}, Scope{Read: true},
		Scope{Global: true, Keyless: true})
}
