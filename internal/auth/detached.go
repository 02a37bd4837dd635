package auth

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/config"
)

// attachment tracks whether the node still belongs to its cluster. A node that was removed or revoked no longer
// hears when a token is revoked, so it must not accept the tokens of the cluster. The zero value is attached.
type attachment struct {
	mu         sync.Mutex
	detachedAt time.Time       // zero while the node is attached
	streams    context.Context // ends at the next Detach; nil until a stream needs it
	endStreams context.CancelFunc
}

// Detach records that the node has been out of its cluster since the given time. It refuses the tokens that were
// created before, and ends the open streams of token holders.
func (g *Gate) Detach(since time.Time) {
	a := &g.attachment
	a.mu.Lock()
	defer a.mu.Unlock()
	a.detachedAt = since
	if a.streams != nil {
		a.endStreams()
		a.streams = nil
	}
}

// Attach undoes Detach, for a node that is back in its cluster.
func (g *Gate) Attach() {
	g.attachment.mu.Lock()
	defer g.attachment.mu.Unlock()
	g.attachment.detachedAt = time.Time{}
}

// untilDetached returns a context that ends at the next Detach.
func (g *Gate) untilDetached() context.Context {
	a := &g.attachment
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.streams == nil {
		a.streams, a.endStreams = context.WithCancel(context.Background())
	}
	return a.streams
}

// tokenUserPrefix begins the user name of a caller who has logged in with a token.
const tokenUserPrefix = config.TokenUser + ":"

func (m *member) isToken() bool { return strings.HasPrefix(m.Name, tokenUserPrefix) }

// isStaleToken reports whether a login uses a token of a cluster that the node has left.
func (g *Gate) isStaleToken(login *member) bool {
	if !login.isToken() {
		return false
	}
	g.attachment.mu.Lock()
	detachedAt := g.attachment.detachedAt
	g.attachment.mu.Unlock()
	if detachedAt.IsZero() {
		return false
	}
	return !slices.ContainsFunc(g.Tokens.List(), func(t Token) bool {
		return tokenUserPrefix+t.Name == login.Name && t.Changed.After(detachedAt)
	})
}
