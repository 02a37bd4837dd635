package rest_test

import (
	"net/http"
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/handlertest"
	"github.com/supvisors/supvisors/rest"
)

// TestCORS checks that only a trusted origin gets CORS headers, even before the client has logged in.
func TestCORS(t *testing.T) {
	const ops = "https://ops.example.com"
	site := handlertest.Serve(t, rest.CORS([]string{ops},
		http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { rest.Unauthorized(w) })))
	for _, tt := range []struct {
		verb, origin, method, headers string // These fields describe the request.
		status                        int
		allowed, methods, with        string // These fields are the expected response headers.
	}{
		{"OPTIONS", ops, "POST", "authorization,content-type", 204, ops, "POST", "authorization,content-type"},
		{"OPTIONS", ops, "DELETE", "", 204, ops, "DELETE", ""},
		{"OPTIONS", ops, "", "", 401, ops, "", ""}, // This request is not a preflight.
		{"POST", ops, "", "", 401, ops, "", ""},
		{"OPTIONS", "https://evil.example", "POST", "authorization", 401, "", "", ""},
		{"OPTIONS", "null", "POST", "", 401, "", "", ""},
		{"GET", "", "", "", 401, "", "", ""},
	} {
		var headers []string
		for name, value := range map[string]string{
			"Origin":                         tt.origin,
			"Access-Control-Request-Method":  tt.method,
			"Access-Control-Request-Headers": tt.headers,
		} {
			if value != "" {
				headers = append(headers, name, value)
			}
		}
		got := handlertest.Do(t, tt.verb, site, "/", "", headers...)
		with := ""
		if tt.allowed != "" {
			with = "true"
		}
		h := got.Header
		if got.StatusCode != tt.status || h.Get("Access-Control-Allow-Origin") != tt.allowed ||
			h.Get("Access-Control-Allow-Credentials") != with ||
			h.Get("Access-Control-Allow-Methods") != tt.methods || h.Get("Access-Control-Allow-Headers") != tt.with ||
			h.Get("Vary") == "" {
			t.Errorf("%s by %q for %s: %s %s", tt.verb, tt.origin, tt.method, got.Status, h)
		}
	}
}
