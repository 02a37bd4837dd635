package gossip

import (
	"context"
	"errors"
	"sync"
)

// errRevoked is the cause with which the requests of a revoked node are canceled.
var errRevoked = errors.New("the node was revoked")

// activeRequests tracks the peer requests that are being served, so that they can be canceled.
type activeRequests struct {
	mu   sync.Mutex
	next int
	all  map[int]activeRequest
}

type activeRequest struct {
	name   string
	cancel context.CancelCauseFunc
}

// register adds a request of the named peer. It returns the request's context and a function that the caller
// must call when the request ends.
func (c *activeRequests) register(ctx context.Context, name string) (context.Context, func()) {
	ctx, cancel := context.WithCancelCause(ctx)
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.all == nil {
		c.all = map[int]activeRequest{}
	}
	c.next++
	id := c.next
	c.all[id] = activeRequest{name: name, cancel: cancel}
	return ctx, func() {
		cancel(nil)
		c.mu.Lock()
		defer c.mu.Unlock()
		delete(c.all, id)
	}
}

// CancelRequests cancels the active requests of the named peers, including their streams. Rejecting their
// future requests is the job of CheckCertificate.
func (t *Keyring) CancelRequests(names map[string]bool) {
	t.requests.mu.Lock()
	defer t.requests.mu.Unlock()
	for _, c := range t.requests.all {
		if names[c.name] {
			c.cancel(errRevoked)
		}
	}
}

// SetRevoked excludes the named nodes from the membership. Each call replaces the previous set.
func (m *Membership) SetRevoked(names map[string]bool) { m.revoked.Store(&names) }

// isAllowed reports whether a node with the given name may be a member.
func (m *Membership) isAllowed(name string) bool { return m.allow(name) && !m.isRevoked(name) }

func (m *Membership) isRevoked(name string) bool {
	out := m.revoked.Load()
	return out != nil && (*out)[name]
}
