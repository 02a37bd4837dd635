package probe

import (
	"bufio"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/process"
)

func TestHTTP(t *testing.T) {
	pages := map[string]http.HandlerFunc{
		"/fine":     func(http.ResponseWriter, *http.Request) {},
		"/empty":    func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusNoContent) },
		"/moved":    func(w http.ResponseWriter, r *http.Request) { http.Redirect(w, r, "/missing", http.StatusFound) },
		"/starting": func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusServiceUnavailable) },
		"/hanging":  func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() },
		"/stream": func(w http.ResponseWriter, r *http.Request) {
			w.(http.Flusher).Flush()
			<-r.Context().Done()
		},
		"/dead":   func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) },
		"/boasts": func(w http.ResponseWriter, _ *http.Request) { w.Header().Set("X", strings.Repeat("x", 1<<20)) },
		"/größe":  func(http.ResponseWriter, *http.Request) {},
		"/private": func(w http.ResponseWriter, r *http.Request) {
			if name, password, _ := r.BasicAuth(); name+password != "joep:a" {
				w.WriteHeader(http.StatusUnauthorized)
			}
		},
	}
	handler := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if page := pages[r.URL.Path]; page != nil && r.Method == http.MethodGet {
			page(w, r)
			return
		}
		http.NotFound(w, r)
	})
	plain, secure := httptest.NewServer(handler), httptest.NewUnstartedServer(handler)
	secure.Config.ErrorLog = log.New(io.Discard, "", 0)
	secure.StartTLS()
	defer plain.Close()
	defer secure.Close()
	for page, want := range map[string]string{
		"/fine": "", "/fine?a=b#c": "", "/empty": "", "/moved": "", "/stream": "", "/größe": "",
		"/missing": "HTTP status 404", "/private": "HTTP status 401", "/starting": "HTTP status 503",
		"/hanging": noResponse,
		"/dead":    "closed without a response",
		"/boasts":  "more than 65536 bytes of HTTP header",
	} {
		expectAnswer(t, plain.URL+page, want)
		expectAnswer(t, secure.URL+page, want)
	}
	host := strings.TrimPrefix(plain.URL, "http://")
	expectAnswer(t, "HTTP://joe:p%3Aa@"+host+"/private", "")
	expectAnswer(t, "https://"+host, "tls: first record does not look like a TLS handshake")
	expectAnswer(t, "http://"+strings.TrimPrefix(secure.URL, "https://"), "HTTP status 400")
	plain.Close()
	expectAnswer(t, plain.URL, "refused")
}

// A response that is not HTTP is quoted in the error, truncated to a short length.
func TestNotHTTP(t *testing.T) {
	l := listen(t, "tcp", "127.0.0.1:0")
	go func() {
		conn, err := l.Accept()
		if err != nil {
			return
		}
		defer conn.Close()
		fmt.Fprintf(conn, "+%s\r\n", strings.Repeat("é", 1000))
		conn.Read(make([]byte, 1000))
	}()
	err := answer(t, "http://"+l.Addr().String(), patience)
	if err == nil || !strings.HasPrefix(err.Error(), `malformed HTTP response "+éé`) ||
		!strings.HasSuffix(err.Error(), "é…") || len(err.Error()) > maxErrorLength+3 {
		t.Errorf("%v", err)
	}
}

// Close does not wait for a program that hangs, and leaves no descriptor.
func TestCloseWhileAsked(t *testing.T) {
	l := listen(t, "tcp", "127.0.0.1:0")
	before := descriptors(t)
	p := New()
	p.Start(Request{
		Check:   process.Check{Kind: process.CheckHTTP, Target: "http://" + l.Addr().String()},
		Timeout: time.Hour,
	}, func(err error) {
		t.Errorf("told %v", err)
	})
	conn, err := l.Accept()
	if err != nil {
		t.Fatal(err)
	}
	if _, err := http.ReadRequest(bufio.NewReader(conn)); err != nil {
		t.Error(err)
	}
	p.Close()
	conn.Close()
	if after := descriptors(t); after > before {
		t.Errorf("%d descriptors, %d before", after, before)
	}
}

func descriptors(t *testing.T) int {
	files, err := os.ReadDir("/proc/self/fd")
	if err != nil {
		t.Fatal(err)
	}
	return len(files)
}
