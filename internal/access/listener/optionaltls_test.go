package listener

import (
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"net/http/httptest"
	"testing"
)

// TestPlainFromHere checks that only clients on the same host may use HTTP without TLS.
func TestPlainFromHere(t *testing.T) {
	h := RequireTLSForRemote(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	for _, c := range []struct {
		from, at string
		tls      bool
		want     int
	}{
		{"127.0.0.1:5", "127.0.0.1:1", false, http.StatusOK},
		{"[::1]:5", "[::1]:1", false, http.StatusOK},
		{"192.0.2.1:5", "192.0.2.1:1", false, http.StatusOK},
		{"203.0.113.7:5", "192.0.2.1:1", false, http.StatusForbidden},
		{"203.0.113.7:5", "192.0.2.1:1", true, http.StatusOK},
	} {
		at, err := net.ResolveTCPAddr("tcp", c.at)
		if err != nil {
			t.Fatal(err)
		}
		r := httptest.NewRequest(http.MethodGet, "/", nil)
		r = r.WithContext(context.WithValue(r.Context(), http.LocalAddrContextKey, net.Addr(at)))
		if r.RemoteAddr = c.from; c.tls {
			r.TLS = &tls.ConnectionState{}
		}
		w := httptest.NewRecorder()
		if h.ServeHTTP(w, r); w.Code != c.want {
			t.Errorf("from %s at %s: %d, want %d", c.from, c.at, w.Code, c.want)
		}
	}
}
