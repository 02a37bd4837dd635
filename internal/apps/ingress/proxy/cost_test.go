package proxy

import (
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/apps/ingress/route"
	"github.com/supvisors/supvisors/internal/process/domain"
	"github.com/supvisors/supvisors/internal/testutil/costtest"
)

// BenchmarkLocalRequest includes the cost of the client and the replica.
func BenchmarkLocalRequest(b *testing.B) {
	page := make([]byte, 1024)
	replica := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.Write(page) }))
	defer replica.Close()
	p := New(Config{})
	defer p.Close()
	err := p.SetTable(route.Table{Programs: []route.Program{{
		RequestTimeout: time.Minute,
		Entries:        []domain.Entry{{Name: "shop.test"}},
		Replicas:       []route.Replica{{Port: replica.Listener.Addr().(*net.TCPAddr).Port}},
	}}})
	if err != nil {
		b.Fatal(err)
	}
	entry := httptest.NewServer(p)
	defer entry.Close()
	request := must(http.NewRequest("GET", entry.URL, nil))
	request.Host = "shop.test"
	costtest.Guard(b, costtest.Budget{Allocs: 180, Calls: 17}, func() {
		response := must(entry.Client().Transport.RoundTrip(request))
		defer response.Body.Close()
		if n, err := io.Copy(io.Discard, response.Body); n != int64(len(page)) {
			b.Fatalf("got %s with %d bytes: %v", response.Status, n, err)
		}
	})
}
