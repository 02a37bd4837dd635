package client

import (
	"context"
	"net/http"
	"slices"
	"strings"
)

// readPrefixes and readMethods name the RPC methods that change nothing. A method that is missing here is merely not
// repeated after a failure.
var (
	readPrefixes = []string{
		"supervisor.get", "supervisor.read", "supervisor.tail", "supvisors.get_", "supvisors.test_", "ops.get",
	}
	readMethods = []string{
		"ops.apps", "ops.crash", "ops.crashes", "ops.doctor", "ops.fleet", "ops.history", "ops.info", "ops.locate",
		"ops.logs", "ops.owners", "ops.plan", "ops.plan_set", "ops.releases", "ops.replicas", "ops.rollout",
		"ops.rollout_output", "ops.secret_list", "ops.services", "ops.status", "ops.token_list", "ops.voters", "ops.why",
	}
)

// IsReadMethod reports whether an RPC method changes nothing.
func IsReadMethod(method string) bool {
	return slices.Contains(readMethods, method) ||
		slices.ContainsFunc(readPrefixes, func(prefix string) bool { return strings.HasPrefix(method, prefix) })
}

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
	return IsReadMethod(calledMethod(r.Context()))
}
