package auth

import (
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"
)

// Browsers may use only known host names, and other clients may use any name.
func TestKnownHosts(t *testing.T) {
	self, err := os.Hostname()
	if err != nil {
		t.Fatal(err)
	}
	var log strings.Builder
	hosts := &KnownHosts{
		Names:   []string{"localhost", "radar.example.org"},
		Allowed: []string{"ops.example.com", "*.lab.example.com"},
		Log:     slog.New(slog.NewTextHandler(&log, nil)),
	}
	h := (&Authenticator{Gate: NewGate(nil),
		Hosts: hosts}).Protect(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		io.WriteString(w,
			"in")
	}), Route{})
	for _, tt := range []struct {
		host string
		want int
	}{
		{"127.0.0.1:9001", 200},
		{"127.0.0.1", 200},
		{"192.0.2.7:80", 200},
		{"[::1]:9001", 200},
		{"[fe80::1]", 200},
		{"localhost:9001", 200},
		{"LOCALHOST", 200},
		{"app.localhost", 200},
		{"rocky51:9001", 200},
		{self, 200},
		{"radar.example.org:9001", 200},
		{"Radar.Example.Org.:9001", 200},
		{"", 200},
		{"ops.example.com", 200},
		{"a.lab.example.com:1", 200},
		{"a.b.lab.example.com", 200},
		{"lab.example.com", 403},
		{"evillab.example.com", 403},
		{"evil.example:9001", 403},
		{"127.0.0.1.evil.example", 403},
		{"localhost.evil.example", 403},
		{"radar.example.org.evil.example", 403},
		{"example.org", 403},
	} {
		for header, value := range map[string]string{
			"User-Agent":      "Mozilla/5.0",
			"Origin":          "http://" + tt.host,
			"Sec-Fetch-Site":  "same-origin",
			"Accept-Language": "en",
			"Referer":         "http://" + tt.host + "/",
		} {
			log.Reset()
			r := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/RPC2", nil)
			r.Host = tt.host
			r.Header.Set(header, value)
			w := httptest.NewRecorder()
			h.ServeHTTP(w, r)
			rejected := strings.Contains(w.Body.String(), "allowed_hosts") &&
				strings.Contains(log.String(), "browser refused")
			if w.Code != tt.want || rejected != (tt.want == 403) || (w.Body.String() == "in") != (tt.want == 200) {
				t.Errorf("%s with %s: %d %q, log %q", tt.host, header, w.Code, w.Body, log.String())
			}
		}
	}
	r := httptest.NewRequestWithContext(t.Context(), http.MethodPost, "/RPC2", nil)
	r.Host = "evil.example"
	r.Header.Set("User-Agent", "Python-xmlrpc/3.11")
	w := httptest.NewRecorder()
	if h.ServeHTTP(w, r); w.Code != 200 {
		t.Errorf("a script: %d", w.Code)
	}
}
