package enroll

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/cluster/node/certs"
	"github.com/supvisors/supvisors/internal/lib/transit"
	"github.com/supvisors/supvisors/internal/lib/wakeup"
)

// Path is the URL path at which nodes synchronize their shared state. JoinPath is where new hosts ask to join.
const (
	Path     = "/cluster/identity"
	JoinPath = "/cluster/join"
)

const (
	maxMessage = 16 << 20 // The limit is in bytes.
	// callTimeout limits a whole call to another node, and dialTimeout limits the TCP connect.
	callTimeout = transit.MinTimeout
	dialTimeout = 5 * time.Second
	// gossipFanout is the number of peers to which a node forwards a change. Those peers forward it in turn.
	gossipFanout = 3
)

// post sends a JSON message to a node and returns the response body. It always opens a new connection, because
// certificates may have changed.
func post(ctx context.Context, settings *tls.Config, address, path string, m any) ([]byte, error) {
	body, err := json.Marshal(m)
	if err != nil {
		return nil, err
	}
	return postWithin(ctx, callTimeout, settings, address, path, body)
}

// postWithin is like post with another timeout, and with a body that is encoded already.
func postWithin(
	ctx context.Context, timeout time.Duration, settings *tls.Config, address, path string, body []byte,
) ([]byte, error) {
	ctx, cancel := transit.WithTimeout(ctx, timeout)
	defer cancel()
	transport := &http.Transport{
		DialContext:       (&net.Dialer{Timeout: dialTimeout}).DialContext,
		TLSClientConfig:   settings,
		DisableKeepAlives: true,
	}
	return postThrough(ctx, transport, address, path, body)
}

// postThrough sends an encoded JSON message to a node, and returns the response body.
func postThrough(ctx context.Context, transport http.RoundTripper, address, path string, body []byte) ([]byte, error) {
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, "https://"+address+path, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	r.Header.Set("Content-Type", "application/json")
	resp, err := transit.Do(&http.Client{Transport: transport}, r)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	response, err := io.ReadAll(io.LimitReader(resp.Body, maxMessage))
	switch {
	case err != nil:
		return nil, err
	case resp.StatusCode == http.StatusGone && resp.Header.Get(removedHeader) != "":
		return nil, errRemovalNotice
	case resp.StatusCode == http.StatusGone:
		return nil, certs.ErrRevoked
	case resp.StatusCode != http.StatusOK:
		refusal := fmt.Errorf("%s answers: %.4000s", address, strings.TrimSpace(string(response)))
		if resp.StatusCode == http.StatusConflict {
			return nil, ConflictError{error: refusal}
		}
		return nil, refusal
	}
	return response, nil
}

// Sync synchronizes the shared state with the node at address. If this node's certificate is due for renewal
// and the other node has the CA key, Sync also renews the certificate. It returns [certs.ErrRevoked] if this
// node was revoked.
func (m *Manager) Sync(ctx context.Context, address string) error {
	var known certs.Member
	for range maxSyncRounds {
		err := m.claimIdentity(ctx)
		if err == nil {
			known, err = m.syncOnce(ctx, address)
		}
		if err != nil || known.Identifier == m.self().Identifier {
			return err
		}
	}
	return m.resolveRejectedClaim(ctx, known)
}

// maxSyncRounds is how many exchanges Sync attempts until the other node lists this node under its current
// identifier. The first exchange may yield only a renewed certificate or an outdated entry.
const maxSyncRounds = 3

// syncOnce performs one exchange and returns the other node's entry for this node.
func (m *Manager) syncOnce(ctx context.Context, address string) (known certs.Member, err error) {
	s := m.Shared()
	msg := message{Shared: &s}
	if m.isRenewalDue() {
		request, err := m.Node.RenewalRequest()
		if err != nil {
			return known, err
		}
		msg.Request = string(request)
	}
	data, err := post(ctx, m.Node.Client(), address, Path, msg)
	m.noteAuthorityOf(address, err)
	if err != nil {
		m.noteRefusal(err)
		return known, err
	}
	var response message
	if err := response.read(data); err != nil {
		return known, fmt.Errorf("%s answers: %w", address, err)
	}
	if response.Certificate != "" {
		// During a rotation, the other node may still sign with the old key.
		err := m.installCertificate([]byte(response.Certificate))
		if err != nil && !errors.Is(err, certs.ErrSuperseded) {
			return known, err
		}
	}
	if response.Shared != nil {
		known = response.Shared.Nodes[m.Node.Key()]
		m.mergeAndForward(*response.Shared)
	}
	return known, nil
}

// ServeHTTP handles the requests that Sync sends. It responds with 410 to a revoked node, and with 401 to a
// client that is not a cluster node. A node that is removed for good refuses all requests.
func (m *Manager) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	cert, refused := m.Node.Peer(r.TLS)
	switch {
	case m.IsRemovedForGood():
		http.Error(w, certs.ErrRemoved.Error(), http.StatusConflict)
		return
	case errors.Is(refused, certs.ErrRevoked):
		m.serveRevoked(w, r)
		return
	case errors.Is(refused, certs.ErrUnlisted):
		m.serveUnlisted(w, r)
		return
	case refused != nil && cert == nil:
		http.Error(w, refused.Error(), http.StatusUnauthorized)
		return
	}
	var request, response message
	data, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxMessage))
	if err == nil {
		err = request.read(data)
	}
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	switch {
	case request.Run != "":
		reply(w, message{Run: m.runID})
		return
	case request.TokenRequest != nil && refused == nil:
		m.serveTokenRequest(w, *request.TokenRequest, cert.Subject.CommonName)
		return
	case request.RotationStep != nil:
		m.serveRotationStep(w, *request.RotationStep, certs.KeyOf(cert))
		return
	case request.HolderRequest != nil:
		m.serveHolderRequest(w, *request.HolderRequest, cert.Subject.CommonName)
		return
	case request.Copy != nil:
		m.recordCopy(*request.Copy, certs.KeyOf(cert))
		reply(w, message{})
		return
	}
	if request.Request != "" {
		signed, err := m.sign([]byte(request.Request), certs.KeyOf(cert), cert.Subject.CommonName)
		switch {
		case err == nil:
			response.Certificate = string(signed)
		case !errors.Is(err, certs.ErrNoAuthority):
			m.log.Error("cannot renew a certificate", "node", cert.Subject.CommonName, "error", err)
		}
	}
	if refused == nil {
		m.mergeMessage(request)
		m.revokeIfInformed(certs.KeyOf(cert), request.Shared)
		if request.Checksum != "" && response.Certificate == "" {
			response = m.describeState(request.Checksum)
		} else {
			response.Shared = m.shared.Load()
		}
	} else if response.Certificate == "" {
		http.Error(w, refused.Error()+", and this node cannot renew it", http.StatusUnauthorized)
		return
	}
	reply(w, response)
}

func reply(w http.ResponseWriter, response any) {
	data, err := json.Marshal(response)
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	// A write error means that the client has stopped waiting.
	w.Write(data)
}

// announce schedules sending the shared state to some peers. It never blocks.
func (m *Manager) announce() {
	m.hasUrgentNews.Store(true)
	wakeup.Send(m.announceWanted)
}

// runAnnouncements forwards changes of the shared state to a few peers until ctx ends. A change thus
// reaches all nodes, even those that its origin cannot reach directly.
func (m *Manager) runAnnouncements(ctx context.Context) {
	for {
		select {
		case <-m.announceWanted:
		case <-ctx.Done():
			return
		}
		if original := m.copyOf.Load(); original != nil {
			m.announceCopy(ctx, *original)
			continue
		}
		choosePeers := m.successors
		isUrgent := m.hasUrgentNews.Swap(false)
		if isUrgent {
			choosePeers = m.randomPeers
		}
		m.syncEach(ctx, choosePeers(), m.syncIfDifferent)
	}
}

// randomPeers returns up to gossipFanout other members. Random choices spread a change in the fewest steps.
func (m *Manager) randomPeers() []certs.Member {
	others := m.Others()
	rand.Shuffle(len(others), func(i, j int) { others[i], others[j] = others[j], others[i] })
	return others[:min(gossipFanout, len(others))]
}

// SyncNode calls Sync for the node with the given identifier, if its address is known and its state differs.
// Errors are only logged, because synchronization is repeated later.
func (m *Manager) SyncNode(ctx context.Context, identifier string) {
	m.syncEach(ctx, m.selectPeers(map[string]bool{identifier: true}), m.syncIfDifferent)
}

// CheckCertificate returns an error if the client certificate of a connection is invalid, or is known to belong
// to a node with a different identifier.
func (m *Manager) CheckCertificate(c *tls.ConnectionState, identifier string) error {
	cert, err := m.Node.Peer(c)
	if err != nil {
		return err
	}
	member, known := m.Shared().Nodes[certs.KeyOf(cert)]
	if !known || member.Identifier == identifier {
		return nil
	}
	if !m.isRunning(member.Identifier) {
		// The node may have been renamed. Synchronizing with the peers fetches its new name.
		m.announce()
	}
	return fmt.Errorf("the certificate belongs to %s, and not to the node that the caller claims to be",
		member.Identifier)
}

// Others returns all members of the cluster except this node.
func (m *Manager) Others() []certs.Member {
	var list []certs.Member
	for key, member := range m.Shared().Nodes {
		if key != m.Node.Key() {
			list = append(list, member)
		}
	}
	return list
}

// syncAll calls Sync for the given nodes concurrently, and returns the errors keyed by identifier.
func (m *Manager) syncAll(ctx context.Context, members []certs.Member) map[string]error {
	return m.syncEach(ctx, members, func(ctx context.Context, member certs.Member) error {
		return m.Sync(ctx, member.Address)
	})
}

// syncEach is like syncAll with another function in place of Sync.
func (m *Manager) syncEach(
	ctx context.Context, members []certs.Member, syncOne func(context.Context, certs.Member) error,
) map[string]error {
	var all sync.WaitGroup
	errs := make([]error, len(members))
	for i, member := range members {
		all.Go(func() { errs[i] = syncOne(ctx, member) })
	}
	all.Wait()
	failed := map[string]error{}
	for i, err := range errs {
		if err != nil {
			failed[members[i].Identifier] = err
			m.log.Debug("cannot synchronize with a node", "node", members[i].Nick, "error", err)
		}
	}
	return failed
}
