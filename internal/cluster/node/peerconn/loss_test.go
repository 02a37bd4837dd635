package peerconn

import (
	"errors"
	"io"
	"net/http"
	"strings"
	"testing"
)

func TestLossEndsOpenRequests(t *testing.T) {
	for name, tc := range map[string]struct {
		method, body, upgrade string
		hasHeaders            bool
	}{
		"before the headers":  {method: http.MethodPost, body: "order"},
		"slow call":           {method: http.MethodPost, body: "call", hasHeaders: true},
		"stream":              {method: http.MethodGet, hasHeaders: true},
		"connection for one":  {method: http.MethodPost, hasHeaders: true},
		"upgraded connection": {method: http.MethodGet, upgrade: "test", hasHeaders: true},
	} {
		t.Run(name, func(t *testing.T) {
			p := newPeer(t)
			r, _ := http.NewRequestWithContext(t.Context(), tc.method, p.url, strings.NewReader(tc.body))
			if tc.upgrade != "" {
				r.Header.Set("Connection", "Upgrade")
				r.Header.Set("Upgrade", tc.upgrade)
			}
			host := r.URL.Host
			p.serveNext(func(w http.ResponseWriter, r *http.Request) {
				io.Copy(io.Discard, r.Body)
				if tc.upgrade != "" {
					w.Header().Set("Connection", "Upgrade")
					w.Header().Set("Upgrade", tc.upgrade)
					w.WriteHeader(http.StatusSwitchingProtocols)
				}
				if tc.hasHeaders {
					http.NewResponseController(w).Flush()
				} else {
					p.pool.CancelRequests(host)
				}
				<-t.Context().Done()
			})
			resp, err := p.pool.RoundTrip(r)
			if err == nil {
				if _, isWritable := resp.Body.(io.Writer); isWritable != (tc.upgrade != "") {
					t.Errorf("the body is writable: %t", isWritable)
				}
				p.pool.CancelRequests(host)
				_, err = io.ReadAll(resp.Body)
				resp.Body.Close()
			}
			if !errors.Is(err, ErrPeerLost) {
				t.Errorf("got %v, want %v", err, ErrPeerLost)
			}
			p.mustSend(http.MethodPost, "later")
			if len(p.pool.open) > 0 {
				t.Errorf("%d requests are still registered", len(p.pool.open))
			}
		})
	}
}

func TestLossSparesOtherPeers(t *testing.T) {
	p := newPeer(t)
	p.serveNext(func(http.ResponseWriter, *http.Request) { p.pool.CancelRequests("other:9001") })
	p.mustSend(http.MethodGet, "")
}
