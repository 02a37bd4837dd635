package client

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/access/login"
	"github.com/supvisors/supvisors/internal/ctl/contexts"
	"github.com/supvisors/supvisors/rpc"
)

// pair has two TLS servers that play nodes. The test decides how the first one responds.
type pair struct {
	first *httptest.Server
	login login.Login
	// probes counts the calls of ops.directory, and repeats the other requests to the second server.
	probes, repeats atomic.Int32
}

func newPair(t *testing.T, first http.HandlerFunc) *pair {
	p := &pair{login: login.Login{Token: "secret"}}
	serve := func(handle http.HandlerFunc) *httptest.Server {
		server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path != "/rpc/ops.directory" {
				handle(w, r)
				return
			}
			p.probes.Add(1)
			fmt.Fprintf(w, `{"nodes":[{"name":"a","address":%q},{"name":"b","address":%q}],"revoked":["old"]}`,
				p.login.Nodes[0].Address, p.login.Nodes[1].Address)
		}))
		t.Cleanup(server.Close)
		p.login.Nodes = append(p.login.Nodes, login.Node{Address: server.Listener.Addr().String()})
		return server
	}
	p.first = serve(first)
	serve(func(w http.ResponseWriter, r *http.Request) {
		p.repeats.Add(1)
		body, _ := io.ReadAll(r.Body)
		w.Write(body)
	})
	p.login.Trust.Authority = login.Fingerprint(p.first.Certificate().Raw)
	return p
}

func newEndpoint(l login.Login) Endpoint {
	return Endpoint{Cluster: NewCluster(ClusterConfig{Context: contexts.Context{Login: l}, Password: l.Token})}
}

// dieAfter returns a handler that reads up to n bytes, and then drops the connection.
func dieAfter(n int64) http.HandlerFunc {
	return func(_ http.ResponseWriter, r *http.Request) {
		io.CopyN(io.Discard, r.Body, n)
		panic(http.ErrAbortHandler)
	}
}

func TestFailoverRepeatsOnlySafeRequests(t *testing.T) {
	call := func(method string) func(Endpoint) error {
		return func(e Endpoint) error { return e.CallJSON(WithMethod(t.Context(), method), method, nil) }
	}
	upload := func(e Endpoint) error {
		_, err := e.Open(t.Context(), http.MethodPut, "/", io.MultiReader(strings.NewReader("archive")))
		return err
	}
	run := func(e Endpoint) error {
		_, err := e.RequestUpgrade(t.Context(), "/", http.Header{"Upgrade": {"run"}})
		return err
	}
	busy := func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusServiceUnavailable) }
	for _, tt := range []struct {
		name       string
		first      http.HandlerFunc // If it is nil, the node ends before the request.
		request    func(Endpoint) error
		isRepeated bool
	}{
		{name: "read", first: dieAfter(100), request: call("ops.status"), isRepeated: true},
		{name: "action", first: dieAfter(100), request: call("ops.scale")},
		{name: "action not sent", request: call("ops.scale"), isRepeated: true},
		{name: "action gets 503", first: busy, request: call("ops.scale"), isRepeated: true},
		{name: "whole upload", first: dieAfter(100), request: upload},
		{name: "upload not sent", request: upload, isRepeated: true},
		{name: "run", first: dieAfter(0), request: run},
		{name: "run not sent", request: run, isRepeated: true},
	} {
		t.Run(tt.name, func(t *testing.T) {
			p := newPair(t, tt.first)
			e := newEndpoint(p.login)
			if _, err := e.Cluster.Connect(t.Context()); err != nil {
				t.Fatal(err)
			}
			if tt.first == nil {
				p.first.Close()
			}
			err := tt.request(e)
			_, isUnknown := errors.AsType[*UnknownResultError](err)
			if n := p.repeats.Load(); tt.isRepeated && (err != nil || n != 1) || !tt.isRepeated && (!isUnknown || n != 0) {
				t.Errorf("the request was repeated %d times, with the error %v", n, err)
			}
		})
	}
}

type endlessReader struct{}

func (endlessReader) Read(p []byte) (int, error) { return len(p), nil }

func TestInterruptedUploadMayBeginAgain(t *testing.T) {
	p := newPair(t, dieAfter(100))
	e := newEndpoint(p.login)
	if _, err := e.Open(t.Context(), http.MethodPut, "/", endlessReader{}); !errors.Is(err, ErrInterrupted) {
		t.Fatalf("got %v, want ErrInterrupted", err)
	}
	if _, err := e.Open(t.Context(), http.MethodPut, "/", strings.NewReader("x")); err != nil || p.repeats.Load() != 1 {
		t.Errorf("the next upload did not reach the other node: %v", err)
	}
}

func TestRefusedUploadReportsItsReason(t *testing.T) {
	for name, length := range map[string]int64{"before the body": 0, "after the body": 100} {
		t.Run(name, func(t *testing.T) {
			p := newPair(t, func(w http.ResponseWriter, r *http.Request) {
				io.CopyN(io.Discard, r.Body, length)
				w.WriteHeader(http.StatusConflict)
				fmt.Fprintf(w, `{"code":%d,"message":"busy"}`, rpc.StillRunning)
				http.NewResponseController(w).Flush()
				panic(http.ErrAbortHandler) // The daemon does this, so that curl fails.
			})
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			_, err := newEndpoint(p.login).Open(ctx, http.MethodPut, "/", io.MultiReader(strings.NewReader("archive")))
			if fault, ok := errors.AsType[*rpc.Fault](err); !ok || fault.Code != rpc.StillRunning || p.repeats.Load() != 0 {
				t.Errorf("the upload was repeated %d times, with the error %v", p.repeats.Load(), err)
			}
		})
	}
}

func TestTokenGoesOnlyToTrustedNodes(t *testing.T) {
	p := newPair(t, nil)
	key := login.Fingerprint(p.first.Certificate().RawSubjectPublicKeyInfo)
	for name, trust := range map[string]login.Trust{
		"other authority":   {Authority: "other"},
		"other certificate": {Certificate: "other"},
		"revoked":           p.login.Trust.WithRevoked([]string{key}),
	} {
		l := p.login
		l.Trust = trust
		if _, err := newEndpoint(l).Cluster.Connect(t.Context()); err == nil || p.probes.Load() > 0 {
			t.Errorf("%s: the nodes got %d requests, and the error is %v", name, p.probes.Load(), err)
		}
	}
}

func TestClusterLearnsAndFollowsNoRedirect(t *testing.T) {
	p := newPair(t, http.RedirectHandler("/elsewhere", http.StatusTemporaryRedirect).ServeHTTP)
	l := p.login
	l.Nodes = l.Nodes[:1]
	e := newEndpoint(l)
	if _, err := e.Send(t.Context(), http.MethodGet, "/", nil); !errors.Is(err, ErrForeignResponse) {
		t.Fatalf("got %v, want ErrForeignResponse", err)
	}
	if known := e.Cluster.Context().Login; len(known.Nodes) != 2 || len(known.Trust.Revoked) != 1 {
		t.Errorf("the client knows %+v", known)
	}
}
