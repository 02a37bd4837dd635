package clustering

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"io"
	"net/http"

	"github.com/supvisors/supvisors/internal/cluster/node/peerconn"
	"github.com/supvisors/supvisors/rpc"
)

// checksumPath is the URL path at which a node serves the checksum of its list of members.
const checksumPath = "/cluster/members/checksum"

func (p *IdentityPart) serveChecksum(w http.ResponseWriter, _ *http.Request) {
	_, _ = io.WriteString(w, p.deps.Identity.Checksum()) // An error means that the peer has disconnected.
}

// fetchChecksum requests checksumPath from a peer.
func (p *IdentityPart) fetchChecksum(ctx context.Context, identifier string) (string, error) {
	return peerconn.Await(ctx, func(ctx context.Context) (string, error) { return p.requestChecksum(ctx, identifier) })
}

func (p *IdentityPart) requestChecksum(ctx context.Context, identifier string) (string, error) {
	resp, err := p.deps.Cluster.Request(ctx, http.MethodGet, identifier, checksumPath, nil)
	if err != nil {
		return "", err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return "", &rpc.StatusError{Code: resp.StatusCode, Status: resp.Status}
	}
	text, err := io.ReadAll(io.LimitReader(resp.Body, int64(hex.EncodedLen(sha256.Size))))
	return string(text), err
}
