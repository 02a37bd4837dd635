package agent

import (
	"net/http"

	"github.com/supvisors/supvisors/rest/internal/door"
)

// client holds the permissions of the sender of a request.
type client struct {
	scope   Scope
	keyless bool // trusted for where it calls from: nothing secret is told to it
}

// client returns the permissions of the sender of a request. The error tells why it has none.
func (h *Handler) client(r *http.Request) (client, error) {
	open := func(key string) (client, bool) {
		scope := h.cfg.Agent.Scope(key)
		return client{scope: scope}, scope != Nothing
	}
	return door.Caller(h.authenticator, r, open, client{scope: Global}, client{scope: Read},
		client{scope: Global, keyless: true})
}
