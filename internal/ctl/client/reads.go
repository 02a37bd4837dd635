package client

import (
	"context"
	"net/http"

	"github.com/supvisors/supvisors/internal/api/ops"
)

type methodKey struct{}

// WithMethod marks a request as a call of an RPC method, so that a [Cluster] knows whether it may repeat the request.
func WithMethod(ctx context.Context, method string) context.Context {
	return context.WithValue(ctx, methodKey{}, method)
}

func calledMethod(ctx context.Context) string {
	method, _ := ctx.Value(methodKey{}).(string)
	return method
}

func isReadRequest(r *http.Request) bool {
	if r.Method == http.MethodGet {
		// An upgrade starts a one-off command, and Supervisor's status page has links that act.
		return r.Header.Get("Upgrade") == "" && !r.URL.Query().Has("action")
	}
	return ops.TraitsOf(calledMethod(r.Context())).IsReadOnly
}
