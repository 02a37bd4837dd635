package audit

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/url"
	"time"

	"github.com/supvisors/supvisors/internal/lib/timespec"
	"github.com/supvisors/supvisors/internal/lib/transit"
	"github.com/supvisors/supvisors/internal/state/history"
	"github.com/supvisors/supvisors/internal/state/history/auditchain"
)

const (
	// trailPath serves the lines of the audit log. The parameters since and until limit the time range.
	trailPath = "/ops/audit"
	// knownPath serves the keys and seals that verify the audit log. The parameter node selects another node's
	// log.
	knownPath = "/ops/audit/known"
	// sealsPath is where peers store their seals (POST) and fetch them again (GET with the parameter node).
	sealsPath = "/cluster/seals"
)

const (
	peerTimeout  = transit.MinTimeout
	maxSealBytes = 16 << 10
)

// writeError sends a JSON error response with a message for the user.
func writeError(w http.ResponseWriter, status int, text string) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(map[string]string{"message": text}) // An error means that the client is gone.
}

// requireTrail reports whether the audit log is enabled. If it is not, requireTrail responds with 404.
func (p *Part) requireTrail(w http.ResponseWriter) bool {
	if p.trail == nil {
		writeError(w, http.StatusNotFound, "no audit trail is kept: set audit=true in [supervisord]")
	}
	return p.trail != nil
}

func (p *Part) serveTrail(w http.ResponseWriter, r *http.Request) {
	if !p.requireTrail(w) {
		return
	}
	var span [2]string
	var since time.Time
	for i, name := range []string{"since", "until"} {
		if text := r.URL.Query().Get(name); text != "" {
			at, err := timespec.ParseEnd(text, since, time.Now())
			if err != nil {
				writeError(w, http.StatusBadRequest, name+": "+err.Error())
				return
			}
			span[i], since = history.FormatTime(at), at
		}
	}
	w.Header().Set("Content-Type", "application/x-ndjson")
	w.Header().Set("Cache-Control", "no-store")
	if err := p.trail.Export(w, span[0], span[1]); err != nil {
		// Abort the connection, so that the client notices that the response is incomplete.
		panic(http.ErrAbortHandler)
	}
}

// serveKnown responds with the keys and seals that verify the local audit log, including the seals that peers
// have stored. For another node's log, it responds with the seals stored here.
func (p *Part) serveKnown(w http.ResponseWriter, r *http.Request) {
	node := r.URL.Query().Get("node")
	if seals := p.sealsOf(node); node != p.deps.History.Node() && len(seals) > 0 {
		others := auditchain.Known{Seals: seals}
		for _, s := range seals {
			others.Keys = append(others.Keys, s.Key)
		}
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(others) // An error means that the client is gone.
		return
	}
	if !p.requireTrail(w) {
		return
	}
	p.mu.Lock()
	known := auditchain.Known{Keys: p.state.Keys, First: p.state.First}
	p.mu.Unlock()
	for _, identifier := range p.topology.RunningPeers() {
		nick := p.topology.View().Self.Nick
		var seals []auditchain.Seal
		body, err := p.getFromPeer(r.Context(), identifier, sealsPath+"?node="+url.QueryEscape(nick))
		// A peer that fails is skipped, because the other peers have the seals too.
		if err == nil && json.Unmarshal(body, &seals) == nil {
			known.Seals = append(known.Seals, seals...)
		}
	}
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(known) // An error means that the client is gone.
}

// sealsOf returns the locally stored seals of a node.
func (p *Part) sealsOf(node string) []auditchain.Seal {
	seals := []auditchain.Seal{}
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, s := range p.state.Seals {
		if s.Node == node {
			seals = append(seals, s)
		}
	}
	return seals
}

// serveSeals stores the seal that a peer posts, or responds with the stored seals of a node.
func (p *Part) serveSeals(w http.ResponseWriter, r *http.Request) {
	if r.Method == http.MethodPost {
		var s auditchain.Seal
		if json.NewDecoder(http.MaxBytesReader(w, r.Body, maxSealBytes)).Decode(&s) != nil || s.ID <= 0 ||
			s.Node == "" {
			http.Error(w, "the request body is not a valid audit seal", http.StatusBadRequest)
			return
		}
		p.storePeerSeal(s)
		w.WriteHeader(http.StatusNoContent)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	// An encoding error means that the client is gone.
	_ = json.NewEncoder(w).Encode(p.sealsOf(r.URL.Query().Get("node")))
}

// getFromPeer sends a GET request to another node and returns the response body.
func (p *Part) getFromPeer(ctx context.Context, identifier, path string) ([]byte, error) {
	ctx, cancel := transit.WithTimeout(ctx, peerTimeout)
	defer cancel()
	resp, err := p.deps.Cluster.Request(ctx, http.MethodGet, identifier, path, nil)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	if resp.StatusCode >= http.StatusBadRequest {
		return nil, errors.New(resp.Status)
	}
	return io.ReadAll(io.LimitReader(resp.Body, 2*maxSeals*maxSealBytes))
}
