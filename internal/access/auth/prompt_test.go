package auth

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/supvisors/supvisors/internal/config"
)

// A browser asks for the password in every case but one: an open page whose login has ended says so itself.
func TestPasswordPrompt(t *testing.T) {
	for _, test := range []struct {
		path, accept, password string
		want                   bool
	}{
		{"/ui/api/snapshot", "*/*", "old", false},
		{"/ui/api/stream", "text/event-stream", "old", false},
		{"/ui/api/stream", "text/event-stream", "", true},
		{"/ui/api/signout", "text/html,*/*", "old", true},
		{"/ui/", "text/html,*/*", "old", true},
		{"/RPC2", "*/*", "old", true},
	} {
		r, w := httptest.NewRequest(http.MethodGet, test.path, nil), httptest.NewRecorder()
		r.Header.Set("Accept", test.accept)
		if test.password != "" {
			r.SetBasicAuth("u", test.password)
		}
		require(http.NotFoundHandler(), config.Login{Username: "u", Password: "p"}, false).ServeHTTP(w, r)
		if got := w.Header().Get("WWW-Authenticate") != ""; w.Code != http.StatusUnauthorized || got != test.want {
			t.Errorf("%+v: got status %d and prompt %v", test, w.Code, got)
		}
	}
}
