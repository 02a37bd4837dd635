package probe

import (
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"path"
	"strconv"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/process/domain"
)

// newVisit starts a site whose page /app redirects to location. Unknown pages give status 500.
func newVisit(t *testing.T, page, location string) Visit {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch path.Base(r.URL.Path) {
		case "app":
			w.Header().Set("Set-Cookie", "session=1")
			w.Header().Set("Location", location)
			w.WriteHeader(http.StatusFound)
		case "login":
			if r.Header.Get("Cookie") != "session=1" || r.URL.RawQuery != "next=1" {
				w.WriteHeader(http.StatusInternalServerError)
			}
		case "chain":
			if left, _ := strconv.Atoi(r.URL.RawQuery); left > 0 {
				http.Redirect(w, r, "/app/chain?"+strconv.Itoa(left-1), http.StatusFound)
			}
		case "logout":
			if r.Header.Get("Cookie") != "" {
				w.Header().Set("Set-Cookie", "session=; Path=/; Max-Age=0")
				http.Redirect(w, r, "/app/logout", http.StatusFound)
			}
		case "events":
			w.Header().Set("Content-Type", "text/event-stream")
			fallthrough
		case "hang":
			w.(http.Flusher).Flush()
			<-r.Context().Done()
		case "cut":
			io.WriteString(w, "half")
			w.(http.Flusher).Flush()
			panic(http.ErrAbortHandler)
		default:
			w.WriteHeader(http.StatusInternalServerError)
		}
	}))
	t.Cleanup(server.Close)
	return Visit{
		Port:            server.Listener.Addr().(*net.TCPAddr).Port,
		Entry:           domain.Entry{Name: "shop.test", Path: page},
		AppEntries:      []domain.Entry{{Name: "shop.test"}, {Name: "shop.test", Path: "/app/api"}},
		ProgramEntries:  []domain.Entry{{Name: "www.test", RedirectTo: "shop.test"}},
		Timeout:         time.Minute,
		FollowUpTimeout: time.Minute,
	}
}

func TestVisitFollowsRedirectsWithinItsEntry(t *testing.T) {
	const fault = "a redirect to /app/bad, which gives status 500"
	const loop = "a redirect that never ends (still at shop.test/app after 20 steps)"
	for location, want := range map[string]string{
		"/app/bad?token=1":          fault,
		"https://shop.test/app/bad": fault,
		"/app/cut":                  "a redirect to /app/cut, which gives no response (status 200 with an incomplete body)",
		"/app/login?next=1":         "",
		"/app":                      loop,
		"//www.test/app":            loop,
		"//shop.test:443/app":       loop,
		"//www.test/apple":          "",
		"/app/logout":               "",
		"/app/chain?19":             "",
		"/app/chain?20":             "a redirect that never ends (still at shop.test/app/chain after 20 steps)",
		"/apple":                    "",
		"/app/../bad":               "",
		"/app/api/bad":              "",
		"//other.test/app/bad":      "",
		"//shop.test:8443/app/bad":  "",
		"http://shop.test/app/bad":  fault,
	} {
		got, err := newVisit(t, "/app", location).Run(t.Context())
		if err != nil || got.Status != http.StatusFound || got.IsComplete != (want == "") || got.Fault != want {
			t.Errorf("%s: got %+v, %v, want the fault %q", location, got, err, want)
		}
	}
}

func TestVisitTellsHangFromEvents(t *testing.T) {
	for page, want := range map[string]string{"/hang": "a body that hangs", "/events": ""} {
		v := newVisit(t, page, "")
		v.FollowUpTimeout = 10 * time.Millisecond
		got, err := v.Run(t.Context())
		if err != nil || got != (VisitResult{Status: http.StatusOK, FinalStatus: http.StatusOK, Fault: want}) {
			t.Errorf("%s: got %+v, %v, want the fault %q", page, got, err, want)
		}
	}
}
