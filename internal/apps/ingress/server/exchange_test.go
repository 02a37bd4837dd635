package server

import (
	"crypto/rand"
	"io"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"time"
)

// In HTTP/2, a client can stall one request while its connection stays healthy.
func TestStalledHTTP2RequestEnds(t *testing.T) {
	for name, transfer := range map[string]http.HandlerFunc{
		"upload":   func(_ http.ResponseWriter, r *http.Request) { io.Copy(io.Discard, r.Body) },
		"download": func(w http.ResponseWriter, _ *http.Request) { io.Copy(w, rand.Reader) },
	} {
		t.Run(name, func(t *testing.T) {
			ended := make(chan string, 1)
			handler := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				transfer(w, r)
				ended <- r.Proto
			})
			server := httptest.NewUnstartedServer(guardExchanges(handler, 100*time.Millisecond, new(atomic.Bool)))
			server.EnableHTTP2 = true
			server.StartTLS()
			defer server.Close()
			defer server.CloseClientConnections()
			body, sender := io.Pipe()
			defer sender.Close()
			go server.Client().Post(server.URL, "text/plain", body)
			select {
			case proto := <-ended:
				if proto != "HTTP/2.0" {
					t.Errorf("the request used %s", proto)
				}
			case <-time.After(time.Minute):
				t.Error("the request is still open")
			}
		})
	}
}
