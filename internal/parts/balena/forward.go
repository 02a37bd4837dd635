package balena

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"net/http"

	"github.com/supvisors/supvisors/rest/device"
)

const (
	// fleetPath is where a node takes requests of the device API that another node has taken for it.
	fleetPath = "/cluster/device"
	// maxFleetAnswer bounds the answer of another node, in bytes.
	maxFleetAnswer = 16 << 20
)

// envelope carries a request of the device API, and the scope of its sender, to another node. All of it is signed.
type envelope struct {
	Scope  device.Scope `json:"Scope"`
	Method string       `json:"Method"`
	Path   string       `json:"Path"`
	Query  string       `json:"Query"`
	Body   []byte       `json:"Body"`
}

// call has another node answer a request.
func (p *Part) call(
	ctx context.Context, identifier string, r device.Request, scope device.Scope,
) (device.Answer, error) {
	data, err := json.Marshal(envelope{Scope: scope, Method: r.Method, Path: r.Path, Query: r.Query, Body: r.Body})
	if err != nil {
		return device.Answer{}, err
	}
	resp, err := p.cluster.Request(ctx, http.MethodPost, identifier, fleetPath, data)
	if err != nil {
		return device.Answer{}, err
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(io.LimitReader(resp.Body, maxFleetAnswer))
	return device.Answer{Status: resp.StatusCode, Header: resp.Header, Body: body}, err
}

// serveForwarded answers what another node asks for one of its clients.
func serveForwarded(h *device.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var e envelope
		if err := json.NewDecoder(r.Body).Decode(&e); err != nil {
			http.Error(w, "the request cannot be read: "+err.Error(), http.StatusBadRequest)
			return
		}
		target := e.Path
		if e.Query != "" {
			target += "?" + e.Query
		}
		inner, err := http.NewRequestWithContext(r.Context(), e.Method, target, bytes.NewReader(e.Body))
		if err != nil {
			http.Error(w, "the request cannot be read: "+err.Error(), http.StatusBadRequest)
			return
		}
		inner.RemoteAddr = r.RemoteAddr
		if len(e.Body) > 0 {
			inner.Header.Set("Content-Type", "application/json")
		}
		h.ServeForwarded(w, inner, e.Scope)
	})
}
