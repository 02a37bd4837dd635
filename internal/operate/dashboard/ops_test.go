package dashboard

import (
	"context"
	"fmt"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/rpc"
)

// rows is a fake RPC method table.
type rows func(name string, params []any) (any, error)

func (f rows) Call(_ context.Context, name string, params []any) (any, error) { return f(name, params) }

// TestQuestions calls the ops.* methods through the dashboard API.
func TestQuestions(t *testing.T) {
	l := newLab(t, "", "loose")
	l.cfg.Table = rows(func(name string, params []any) (any, error) {
		call := fmt.Sprint(name, params)
		if strings.Contains(call, "nope") {
			return nil, rpc.NewFault(rpc.BadName, "nope")
		}
		if strings.Contains(call, "soon") {
			return nil, rpc.NewFault(rpc.IncorrectParameters, "since: soon is no time")
		}
		return rpc.Map{{Name: "call", Value: call}}, nil
	})
	for _, c := range []struct {
		query  string
		status int
		want   string
	}{
		{"why?name=shop:web", 200, "ops.why[shop:web]"},
		{"crashes?names=a,b:*", 200, "ops.crashes[[{names [a b:*]}]]"},
		{"crashes?n=3", 200, "ops.crashes[[{n 3}]]"},
		{"crashes?nodes=all", 200, "ops.crashes[[{nodes [all]}]]"},
		{"why?name=nope", 404, "BAD_NAME"},
		{"crashes?since=soon", 400, "since: soon is no time"},
		{"upgrade?path=x", 404, "there is no query upgrade"},
	} {
		w := httptest.NewRecorder()
		l.ServeHTTP(w, httptest.NewRequest("GET", "/ui/api/ops/"+c.query, nil))
		if w.Code != c.status || !strings.Contains(w.Body.String(), c.want) {
			t.Errorf("%s: %d %s", c.query, w.Code, w.Body)
		}
	}
}
