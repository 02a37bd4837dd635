package auth

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/lib/caller"
)

// attachment tracks whether the node still belongs to its cluster. A node that was removed or revoked does not
// learn when a token is revoked, so it must not accept the cluster's tokens. The zero value means attached.
type attachment struct {
	mu sync.Mutex
	// detachedAt is the time when the node left the cluster. It is zero while the node is attached.
	detachedAt time.Time
	// streams is canceled by the next Detach. It is nil until a stream needs it.
	streams    context.Context
	endStreams context.CancelFunc
}

// Detach records that the node left its cluster at the given time. The Gate then rejects the tokens that were
// created before that time, and closes the open streams of clients that logged in with a token.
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

// Attach undoes Detach when the node has rejoined its cluster.
func (g *Gate) Attach() {
	g.attachment.mu.Lock()
	defer g.attachment.mu.Unlock()
	g.attachment.detachedAt = time.Time{}
}

// untilDetached returns a context that the next Detach cancels.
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
const tokenUserPrefix = caller.TokenPrefix

func (m *principal) isToken() bool { return strings.HasPrefix(m.Name, tokenUserPrefix) }

// isStaleToken reports whether a login uses a token of a cluster that the node has left.
func (g *Gate) isStaleToken(login *principal) bool {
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
