package certs

import (
	"crypto/sha256"
	"crypto/x509"
	"slices"
	"sync"
	"time"
)

// chainCache remembers the certificates whose signature was verified. A certificate is checked for each request, and
// its signature would cost more than the rest of that request. The zero value is ready to use.
type chainCache struct {
	mu     sync.Mutex
	chains map[chainKey][]*x509.Certificate
}

// chainKey holds everything but the time that the result of a verification depends on.
type chainKey struct {
	trust *trust
	leaf  [sha256.Size]byte
	usage x509.ExtKeyUsage
}

// verify checks that an authority of t has signed leaf for the usage, and that both are valid at the given time. A
// retired authority counts only for a client.
func (c *chainCache) verify(t *trust, leaf *x509.Certificate, usage x509.ExtKeyUsage, at time.Time) error {
	key := chainKey{trust: t, leaf: sha256.Sum256(leaf.Raw), usage: usage}
	c.mu.Lock()
	chain := c.chains[key]
	c.mu.Unlock()
	isInvalid := func(cert *x509.Certificate) bool { return at.Before(cert.NotBefore) || at.After(cert.NotAfter) }
	if chain != nil && !slices.ContainsFunc(chain, isInvalid) {
		return nil
	}
	roots := t.bundle.pool()
	if usage == x509.ExtKeyUsageClientAuth {
		roots = t.rootsFor(leaf)
	}
	chains, err := leaf.Verify(x509.VerifyOptions{Roots: roots, KeyUsages: []x509.ExtKeyUsage{usage}, CurrentTime: at})
	if err != nil {
		return err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.chains == nil || len(c.chains) >= maxNodes {
		c.chains = map[chainKey][]*x509.Certificate{}
	}
	c.chains[key] = chains[0]
	return nil
}
