package handlertest

import (
	"context"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/access/listener/peercred"
)

// Serve serves h on a TCP port until the test ends, and returns the URL.
func Serve(t *testing.T, h http.Handler) string {
	server := httptest.NewServer(h)
	t.Cleanup(server.Close)
	return server.URL
}

// ServeUnix serves h on a Unix socket until the test ends. It returns a client that connects to this socket for
// every URL.
func ServeUnix(t *testing.T, h http.Handler) *http.Client {
	t.Helper()
	path := filepath.Join(t.TempDir(), "s")
	ln, err := net.Listen("unix", path)
	if err != nil {
		t.Fatal(err)
	}
	server := httptest.NewUnstartedServer(h)
	server.Listener.Close()
	server.Listener = peercred.Listener(ln)
	server.Start()
	t.Cleanup(server.Close)
	dial := func(ctx context.Context, _, _ string) (net.Conn, error) {
		return (&net.Dialer{}).DialContext(ctx, "unix", path)
	}
	client := &http.Client{Transport: &http.Transport{DialContext: dial}}
	t.Cleanup(client.CloseIdleConnections)
	return client
}

// FromLocalHost returns r with the addresses of a real TCP connection to host, which must be an address of this
// machine. It skips the test if it cannot listen on host.
func FromLocalHost(t *testing.T, r *http.Request, host string) *http.Request {
	t.Helper()
	ln, err := net.Listen("tcp", net.JoinHostPort(host, "0"))
	if err != nil {
		t.Skip(err)
	}
	defer ln.Close()
	client, err := net.Dial("tcp", ln.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	server, err := ln.Accept()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { client.Close(); server.Close() })
	r.RemoteAddr = server.RemoteAddr().String()
	return r.WithContext(context.WithValue(r.Context(), http.LocalAddrContextKey, server.LocalAddr()))
}

// Reply is an HTTP response together with its complete body.
type Reply struct {
	*http.Response
	Text string
}

// Kind returns "json" or "text" for these media types, and otherwise the Content-Type header.
func (a Reply) Kind() string {
	switch kind := a.Header.Get("Content-Type"); kind {
	case "application/json":
		return "json"
	case "text/plain; charset=utf-8":
		return "text"
	default:
		return kind
	}
}

// Do sends a request the way curl does. A body is labelled as a form by default, redirects are not followed,
// and a target with invalid escapes is sent unchanged. The headers are alternating names and values.
func Do(t *testing.T, method, site, target, body string, headers ...string) Reply {
	t.Helper()
	r, err := http.NewRequestWithContext(t.Context(), method, site, strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	path, query, _ := strings.Cut(target, "?")
	r.URL.RawQuery = query
	r.URL.Path, err = url.PathUnescape(path)
	if err != nil {
		r.URL.Opaque = path
	} else {
		r.URL.RawPath = path
	}
	if body != "" {
		r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	}
	for i := 0; i < len(headers); i += 2 {
		r.Header.Set(headers[i], headers[i+1])
	}
	resp, err := http.DefaultTransport.RoundTrip(r)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	data, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	return Reply{Response: resp, Text: string(data)}
}

// Dial connects to site, sends text unchanged, and returns the connection with a deadline of 10 seconds.
func Dial(t *testing.T, site, text string) net.Conn {
	t.Helper()
	conn, err := net.Dial("tcp", strings.TrimPrefix(site, "http://"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	conn.SetDeadline(time.Now().Add(10 * time.Second))
	if _, err := io.WriteString(conn, text); err != nil {
		t.Fatal(err)
	}
	return conn
}

// Example is a test case: a request, the expected response, and the expected calls to the backend.
type Example struct {
	Request string // Request is the method and the target, such as "GET /path".
	Body    string
	Status  int
	Kind    string // Kind is the expected kind of response: "text", "json" or "".
	Text    string // Text is the expected body. If it ends in "…", it is only a prefix.
	Calls   string // Calls lists the expected backend calls, joined by "; ".
}

// Check fails the test unless the response and the recorded calls match the example.
func (e Example) Check(t *testing.T, got Reply, recorded []string) {
	t.Helper()
	calls := strings.Join(recorded, "; ")
	start, open := strings.CutSuffix(e.Text, "…")
	if got.StatusCode != e.Status || got.Kind() != e.Kind || calls != e.Calls ||
		got.Text != e.Text && !(open && strings.HasPrefix(got.Text, start)) {
		t.Errorf("%s %.60s\n   got %d %s %q [%s]\nwanted %d %s %q [%s]", e.Request, e.Body,
			got.StatusCode, got.Kind(), got.Text, calls,
			e.Status, e.Kind, e.Text, e.Calls)
	}
}
