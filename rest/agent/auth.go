package agent

import (
	"net/http"

	"github.com/supvisors/supvisors/rest/internal/dispatch"
)

// client holds the permissions of the sender of a request.
type client struct {
	scope   Scope
	keyless bool // keyless marks a local client that is trusted without a key. It never receives secrets.
}

// authenticate returns the permissions of the request's client, or an error that explains the rejection.
func (h *Handler) authenticate(r *http.Request) (client, error) {
	open := func(key string) (client, bool) {
		scope := h.cfg.Agent.Scope(key)
		return client{scope: scope}, scope != Nothing
	}
	return dispatch.Caller(h.authenticator, r, open, client{scope: Global}, client{scope: Read},
		client{scope: Global, keyless: true})
}
