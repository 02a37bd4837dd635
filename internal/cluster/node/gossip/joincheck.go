package gossip

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/netip"
	"net/url"
	"strings"

	"github.com/supvisors/supvisors/internal/lib/transit"
)

// joinCheckParam is the query parameter that asks a peer whether the sender would be allowed to join. The
// previous release uses the same value, so it must not change.
const joinCheckParam = "knock"

// These errors explain why a node cannot join a cluster.
var (
	ErrNoPeers       = errors.New("no other node of the cluster responds")
	ErrNotConfigured = errors.New("the node is not configured there")
	ErrPythonPeer    = errors.New("the node runs the Python Supervisor")
)

// CheckJoin asks all configured peers concurrently whether this node may join. It needs no Membership, and
// returns nil as soon as one peer agrees. Otherwise it returns [ErrSignature] if a peer has a different secret,
// [ErrNotConfigured] if a peer does not know this node, [ErrNoPeers] if no cluster member responds, or the
// error of ctx.
func CheckJoin(ctx context.Context, cfg Config) error {
	cfg.setNetworkDefaults()
	ctx, cancel := context.WithCancel(ctx)
	// Returning cancels the requests that are still in progress.
	defer cancel()
	results := make(chan error, len(cfg.Peers))
	for _, p := range cfg.Peers {
		go func() { results <- cfg.checkJoin(ctx, p) }()
	}
	reason := ErrNoPeers
	for range cfg.Peers {
		select {
		case err := <-results:
			if err == nil {
				return nil
			}
			cfg.Logger.Debug("join check failed", "error", err)
			// A wrong secret takes precedence over other errors, because the user should fix it first.
			for _, known := range []error{ErrNotConfigured, ErrSignature} {
				if errors.Is(err, known) && !errors.Is(reason, ErrSignature) {
					reason = err
				}
			}
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return reason
}

// CheckPeer is like [CheckJoin], but asks only the peer p. A nil result shows that p belongs to this cluster.
func CheckPeer(ctx context.Context, cfg Config, p Peer) error {
	cfg.setNetworkDefaults()
	return cfg.checkJoin(ctx, p)
}

// checkJoin tries each address of a peer until one of them accepts this node.
func (c *Config) checkJoin(ctx context.Context, p Peer) error {
	if p.Name == c.Name {
		return ErrNoPeers
	}
	targets, err := c.resolve(ctx, p.Addr)
	if err != nil {
		return err
	}
	var errs []error
	for _, addr := range targets {
		if addr == c.Advertise {
			continue
		}
		name := p.Name
		if name == "" {
			name = addr.String()
		}
		err := c.sendJoinCheck(ctx, name, addr)
		if err == nil {
			return nil
		}
		errs = append(errs, fmt.Errorf("node %s at %s: %w", name, addr, err))
	}
	if len(errs) == 0 {
		return ErrNoPeers
	}
	return errors.Join(errs...)
}

// sendJoinCheck asks the node at one address whether this node may join. A node with the same secret signs its
// response, unless the request was addressed to a different name. That unsigned response is trusted, because a
// forged one only makes this node wait for gossip.
func (c *Config) sendJoinCheck(ctx context.Context, name string, addr netip.AddrPort) error {
	u := url.URL{Scheme: c.scheme(), Host: name, Path: eventsPath, RawQuery: joinCheckParam}
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, u.String(), nil)
	if err != nil {
		return err
	}
	c.Keyring.Sign(req, name, nil)
	resp, err := transit.Do(c.newClient(addr.String()), req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	isVerified := c.Keyring.VerifyResponse(resp) == nil
	switch {
	case isVerified && resp.StatusCode/100 == 2:
		return nil
	case isVerified && resp.StatusCode == http.StatusForbidden:
		return ErrNotConfigured
	case strings.HasPrefix(resp.Header.Get("Server"), "Medusa/"): // Medusa is Supervisor's HTTP server.
		return ErrPythonPeer
	case resp.StatusCode == http.StatusUnauthorized:
		return parseAuthError(resp)
	}
	return fmt.Errorf("answer %q", resp.Status)
}

// parseAuthError interprets a 401 response. It returns nil if the response shows that the peer has the same
// secret.
func parseAuthError(resp *http.Response) error {
	b, err := io.ReadAll(io.LimitReader(resp.Body, 200))
	if err != nil {
		return err
	}
	switch text := strings.TrimSpace(string(b)); text {
	case ErrWrongRecipient.Error(), ErrClock.Error():
		// A peer returns these errors only after it has verified the signature.
		return nil
	case ErrSignature.Error():
		return ErrSignature
	default:
		return fmt.Errorf("answer %q: %.200q", resp.Status, text)
	}
}
