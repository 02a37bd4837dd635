package notify

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/lib/secret"
	"github.com/supvisors/supvisors/internal/supervisor/supervisortest"
)

func TestErrorsHaveReasonButNoSecret(t *testing.T) {
	const marker = "MARKER"
	refuseWith := func(body func(*http.Request) string) http.HandlerFunc {
		return func(w http.ResponseWriter, r *http.Request) { http.Error(w, body(r), http.StatusNotFound) }
	}
	for _, tt := range []struct {
		name    string
		handler http.HandlerFunc // nil for a server that is down
		want    string
	}{
		{name: "down", want: "connection refused"},
		{
			name:    "reason",
			handler: refuseWith(func(*http.Request) string { return "channel_is_archived\r\n\x1b\xff" }),
			want:    "it responded with 404 Not Found: channel_is_archived ?",
		},
		{
			name: "quoted request",
			handler: refuseWith(func(r *http.Request) string {
				_, password, _ := r.BasicAuth()
				return fmt.Sprintln("Cannot POST", r.URL, r.URL.Path, r.FormValue("key"), password, marker+"path")
			}),
			want: "Cannot POST ***",
		},
		{
			name: "secret at the cut",
			handler: refuseWith(func(r *http.Request) string {
				return strings.Repeat("x", maxReasonRunes-len(marker)) + marker + "path" + strings.Repeat("y", 1<<20)
			}),
			want: "x***yyy…",
		},
		{
			name: "redirect",
			handler: func(w http.ResponseWriter, r *http.Request) {
				http.Redirect(w, r, "/moved/"+marker+"new", http.StatusMovedPermanently)
			},
			want: "/*** is its new address",
		},
		{
			name: "malformed response",
			handler: func(w http.ResponseWriter, r *http.Request) {
				io.Copy(io.Discard, r.Body)
				conn, _, _ := http.NewResponseController(w).Hijack()
				fmt.Fprintf(conn, "%s\r\n\r\n", r.RequestURI)
				conn.Close()
			},
			want: "malformed HTTP response",
		},
	} {
		t.Run(tt.name, func(t *testing.T) {
			server := httptest.NewServer(tt.handler)
			defer server.Close()
			if tt.handler == nil {
				server.Close()
			}
			host := server.Listener.Addr()
			address := fmt.Sprintf("http://u:%[1]spw@%[2]s/a%%20b/%[1]spath?key=%[1]skey", marker, host)
			got := fmt.Sprint(post(t.Context(), secret.URL(address), message{}))
			if !strings.Contains(got, tt.want) || strings.Contains(got, marker) {
				t.Errorf("got %q, want %q and no %s", got, tt.want, marker)
			}
		})
	}
	t.Run("command", func(t *testing.T) {
		n := config.Notify{Command: `sh -c 'echo failed: $0; exit 1' http://chat.invalid/` + marker}
		got := fmt.Sprint(runCommand(t.Context(), supervisortest.Children(t), n, message{}, nil))
		if want := "failed: http://chat.invalid"; !strings.Contains(got, want) || strings.Contains(got, marker) {
			t.Errorf("got %q, want %q and no %s", got, want, marker)
		}
	})
}

func TestParseRetryAfter(t *testing.T) {
	now := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	for header, want := range map[string]time.Duration{
		"":                              0,
		"soon":                          0,
		"-1":                            0,
		"120":                           2 * time.Minute,
		"99999999999999":                maxRetryAfter,
		"Thu, 01 Jan 2026 00:00:30 GMT": 30 * time.Second,
		"Wed, 31 Dec 2025 00:00:00 GMT": 0,
	} {
		if got := parseRetryAfter(header, now); got != want {
			t.Errorf("%q: got %v, want %v", header, got, want)
		}
	}
}
