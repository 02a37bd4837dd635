package probe

import (
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/process/domain"
)

func TestPageWithDeclaredLengthMustBeComplete(t *testing.T) {
	for length, isBad := range map[string]bool{"4": false, "100": true} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Length", length)
			io.WriteString(w, "page")
		}))
		t.Cleanup(server.Close)
		port := server.Listener.Addr().(*net.TCPAddr).Port
		status, err := FetchPage(t.Context(), port, domain.Entry{Name: "shop.test", Path: "/"}, time.Minute)
		if (err != nil) != isBad {
			t.Errorf("4 of %s bytes: got %d, %v", length, status, err)
		}
	}
}
