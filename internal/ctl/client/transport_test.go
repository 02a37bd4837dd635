package client

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/supvisors/supvisors/internal/access/login"
	"github.com/supvisors/supvisors/internal/ctl/contexts"
	"github.com/supvisors/supvisors/rpc"
)

func TestRefusalWinsOverFailedWrite(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		io.CopyN(io.Discard, r.Body, 100)
		conn, _, _ := http.NewResponseController(w).Hijack()
		fmt.Fprintf(conn, "HTTP/1.1 422 Unprocessable Entity\r\n\r\n"+`{"code":%d}`, rpc.Failed)
		conn.Close()
	}))
	defer server.Close()
	e := Endpoint{URL: server.URL, Transport: &Transport{}}
	for range 200 { // The response races with the failure of the write.
		_, err := e.Open(t.Context(), http.MethodPut, "/", endlessReader{})
		if _, ok := errors.AsType[*rpc.Fault](err); !ok {
			t.Fatalf("got %v, want the refusal", err)
		}
	}
}

func TestFailoverBehindReverseProxy(t *testing.T) {
	p := newPair(t, func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusBadGateway) })
	known := contexts.Context{Login: p.login, Addresses: []string{p.first.URL, "https://" + p.login.Nodes[1].Address}}
	call := func(method string) error {
		e := Endpoint{Cluster: NewCluster(ClusterConfig{Context: known})}
		return e.CallJSON(WithMethod(t.Context(), method), method, nil)
	}
	if err := call("ops.status"); err != nil {
		t.Errorf("a read did not continue at the other node: %v", err)
	}
	if _, ok := errors.AsType[*UnknownResultError](call("ops.scale")); !ok {
		t.Error("the result of an action is not reported as unknown")
	}
}

func TestPlainHTTPToRemoteProxyIsNotPrivate(t *testing.T) {
	l := login.Login{Nodes: []login.Node{{Address: "127.0.0.1:9001"}}, Trust: login.Trust{PlainHTTP: true}}
	for _, known := range []contexts.Context{
		{Login: l, Proxy: "http://proxy.invalid"},
		{Login: l, Addresses: []string{"http://proxy.invalid"}},
	} {
		if NewCluster(ClusterConfig{Context: known}).isPrivate() {
			t.Errorf("%+v counts as private", known)
		}
	}
}

// TestLogStreamKeepsConnectionOpen covers Supervisor, which holds a log back if the connection is to be closed.
func TestLogStreamKeepsConnectionOpen(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Close || r.Method != http.MethodGet {
			w.WriteHeader(http.StatusBadRequest)
		}
	}))
	defer server.Close()
	e := Endpoint{URL: server.URL + "/prefix", Transport: &Transport{}}
	for _, route := range []string{"/mainlogtail", "/logtail/web/stdout"} {
		stream, err := e.Fetch(t.Context(), http.MethodGet, route, nil)
		if err != nil {
			t.Fatalf("%s: %v", route, err)
		}
		stream.Close()
	}
}
