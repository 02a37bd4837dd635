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
	// fleetPath is the endpoint at which a node receives device API requests that another node forwards.
	fleetPath = "/cluster/device"
	// maxFleetResponse limits the size of another node's response, in bytes.
	maxFleetResponse = 16 << 20
)

// envelope carries a device API request and the caller's scope to another node. The whole envelope is signed.
type envelope struct {
	Scope  device.Scope `json:"Scope"`
	Method string       `json:"Method"`
	Path   string       `json:"Path"`
	Query  string       `json:"Query"`
	Body   []byte       `json:"Body"`
}

// call forwards a request to another node and returns the response.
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
	body, err := io.ReadAll(io.LimitReader(resp.Body, maxFleetResponse))
	return device.Answer{Status: resp.StatusCode, Header: resp.Header, Body: body}, err
}

// serveForwarded returns the handler for requests that other nodes forward on behalf of their clients.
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
