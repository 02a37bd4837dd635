package enroll

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/supvisors/supvisors/internal/cluster/node/certs"
)

// tokenRequest asks a node that has the CA key for a join token.
type tokenRequest struct {
	Expires time.Duration `json:"expires"`
	Uses    int           `json:"uses"`
}

// RequestJoinToken is like [Manager.JoinToken], but a node without the CA key gets the token from a node that has
// the key.
func (m *Manager) RequestJoinToken(ctx context.Context, expires time.Duration, uses int) (string, error) {
	token, err := m.JoinToken(expires, uses)
	if !errors.Is(err, certs.ErrNoAuthority) {
		return token, err
	}
	request := message{TokenRequest: &tokenRequest{Expires: expires, Uses: uses}}
	// A holder that is down could delay the request until it times out, so the running nodes come first.
	for _, member := range m.runningFirst(m.Remaining()) {
		if !member.Authority {
			continue
		}
		var response message
		data, callErr := post(ctx, m.Node.Client(), member.Address, Path, request)
		if callErr == nil {
			callErr = response.read(data)
		}
		if callErr == nil {
			return response.Token, nil
		}
		err = fmt.Errorf("%s has %s and must be up to issue a join token: %w", member.Nick, certs.AuthorityKey, callErr)
	}
	return "", err
}

// runningFirst returns the members that run, followed by the others.
func (m *Manager) runningFirst(members []certs.Member) []certs.Member {
	var running, others []certs.Member
	for _, member := range members {
		if m.isRunning(member.Identifier) {
			running = append(running, member)
		} else {
			others = append(others, member)
		}
	}
	return append(running, others...)
}

// serveTokenRequest issues a join token for the node with the given nick, whose certificate is valid.
func (m *Manager) serveTokenRequest(w http.ResponseWriter, request tokenRequest, nick string) {
	if request.Expires <= 0 || request.Uses < 1 {
		http.Error(w, "a join token needs a lifetime and at least one use", http.StatusBadRequest)
		return
	}
	token, err := m.JoinToken(request.Expires, request.Uses)
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	m.log.Info("join token issued for another node", "node", nick, "uses", request.Uses, "expires", request.Expires)
	reply(w, message{Token: token})
}
