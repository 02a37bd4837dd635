package auth

import (
	"bytes"
	"context"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/testutil/costtest"
	"github.com/supvisors/supvisors/rpc"
)

// BenchmarkCall measures a small XML-RPC call from authentication to the response, without a socket.
func BenchmarkCall(b *testing.B) {
	table, err := rpc.NewTable(rpc.Method{
		Name:   "test.getPID",
		Result: rpc.Result{Kind: rpc.Int},
		Fn:     func(context.Context, rpc.Args) (any, error) { return 7, nil },
	})
	if err != nil {
		b.Fatal(err)
	}
	call, _ := rpc.EncodeCall("test.getPID")
	h := (&Authenticator{Gate: NewGate(nil)}).Protect(&rpc.Handler{Table: table},
		Route{API: caller.XMLRPC, SameSite: true, AuthorizesItself: true})
	body := bytes.NewReader(call)
	r := httptest.NewRequest(http.MethodPost, rpc.Path, body)
	r.Header.Set("Content-Length", "1")
	costtest.Guard(b, costtest.Budget{Allocs: 29, Calls: 0.1}, func() {
		body.Reset(call)
		w := httptest.NewRecorder()
		if h.ServeHTTP(w, r); w.Code != http.StatusOK || w.Flushed {
			b.Fatalf("status %d, flushed: %v", w.Code, w.Flushed)
		}
	})
}
