package node

import (
	"context"
	"encoding/json"
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/lib/transit"
	"github.com/supvisors/supvisors/rpc"
)

// AuthorizePath is the URL path at which a node reports whether it would allow a caller to perform an action.
const AuthorizePath = "/cluster/authorize"

// authorizeTimeout bounds the wait for a peer's decision. A frozen peer delays a request by this much. The time
// suffices to notice that a kept connection has become slow or stale.
const authorizeTimeout = 1500 * time.Millisecond

// Authorize asks a peer whether the caller in ctx may perform an action there. It returns the peer's FORBIDDEN
// fault if the peer refuses. It returns nil if the peer does not respond: a peer that is down must not block users,
// and a peer checks each order again when it arrives.
func (n *Node) Authorize(ctx context.Context, identifier string, action any) error {
	body, err := json.Marshal(action)
	if err != nil {
		return err
	}
	path, err := withCaller(ctx, AuthorizePath)
	if err != nil {
		return err
	}
	ctx, cancel := transit.WithTimeout(ctx, authorizeTimeout)
	defer cancel()
	resp, err := n.sendSigned(ctx, n.client, http.MethodPost, identifier, path, body)
	if err != nil {
		return nil
	}
	defer resp.Body.Close()
	return Forbidden(resp)
}

// Forbidden returns the FORBIDDEN fault in the response of a peer, or nil if the response has another status than 403.
func Forbidden(resp *http.Response) error {
	if resp.StatusCode != http.StatusForbidden {
		return nil
	}
	text, _ := io.ReadAll(io.LimitReader(resp.Body, maxReason)) // The status is enough if the text is lost.
	var failure struct {
		Message string `json:"message"`
	}
	if json.Unmarshal(text, &failure) != nil {
		failure.Message = strings.TrimSpace(string(text))
	}
	return &rpc.Fault{Code: rpc.Forbidden, Text: failure.Message}
}
