package client

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/access/login"
	"github.com/supvisors/supvisors/internal/lib/wakeup"
)

func TestOnlyNodeMayRespondLate(t *testing.T) {
	t.Parallel()
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		wakeup.Sleep(r.Context(), nodeTimeout+time.Second)
		fmt.Fprintf(w, `{"nodes":[{"name":"a","address":%q}]}`, r.Host)
	}))
	defer server.Close()
	l := login.Login{Token: "secret", Nodes: []login.Node{{Address: server.Listener.Addr().String()}}}
	l.Trust.Authority = login.Fingerprint(server.Certificate().Raw)
	if _, err := newEndpoint(l).Cluster.Connect(t.Context()); err != nil {
		t.Error(err)
	}
}
