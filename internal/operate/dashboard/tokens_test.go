package dashboard

import (
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/access/auth"
	"github.com/supvisors/supvisors/internal/lib/caller"
)

// TestTokens creates, lists and revokes tokens as each kind of user. Only admins may, and anonymous clients if
// no login is required.
func TestTokens(t *testing.T) {
	d := newAlone(t, "")
	const create, list, revoke = "POST token_create", "GET token_list", "POST token_revoke"
	for _, c := range []struct {
		role, request, body string
		status              int
		want                string
	}{
		{"admin", list, "", 200, `[]`},
		{"admin", create, `["deploy",{"role":"operate","programs":"web:*, shop:db","expires":"30d"}]`, 200, `"svt_`},
		{"", create, `["nightly",{"role":"read","programs":"","expires":""}]`, 200, `"svt_`},
		{"admin", create, `["deploy",{}]`, 409, "deploy"},
		{"admin", create, `["<b>",{}]`, 400, "INCORRECT_PARAMETERS"},
		{"admin", create, `["x",{"role":"king"}]`, 400, "king"},
		{"admin", create, `["x",{"role":"admin","programs":"web"}]`, 400, "admin role cannot be limited"},
		{"admin", create, `["x",{"expires":"soon"}]`, 400, "soon is not a duration"},
		{"admin", create, `["x",{"colour":"red"}]`, 400, `unknown option \"colour\"`},
		{"admin", create, `{"name":"x"}`, 400, "not a list"},
		{"admin", create, `["x"`, 400, "cannot be read"},
		{"admin", "POST upgrade", `[]`, 404, "there is no action upgrade"},
		{"operate", create, `["x",{}]`, 403, "requires the role admin"},
		{"operate", list, "", 403, "requires the role admin"},
		{"operate", revoke, `["deploy"]`, 403, "requires the role admin"},
		{"read", create, `["x",{}]`, 403, "requires the role admin"},
		{"read", list, "", 403, "requires the role admin"},
		{"admin", list, "", 200, `"name": "deploy", "role": "operate", "programs": "web:*,shop:db", "expires": "2`},
		{"admin", revoke, `["deploy"]`, 200, "true"},
		{"admin", revoke, `["deploy"]`, 404, "deploy"},
		{"", list, "", 200, `[{"name": "nightly", "role": "read", "programs": "", "expires": "", "created": "2`},
	} {
		verb, name, _ := strings.Cut(c.request, " ")
		ctx := auth.WithRoleLimit(caller.With(t.Context(), caller.Caller{User: c.role, Role: c.role}))
		r := httptest.NewRequestWithContext(ctx, verb, "/ui/api/ops/"+name, strings.NewReader(c.body))
		r.Header.Set("Content-Type", "application/json")
		w := httptest.NewRecorder()
		d.ServeHTTP(w, r)
		if w.Code != c.status || !strings.Contains(w.Body.String(), c.want) ||
			w.Header().Get("Cache-Control") != "no-store" {
			t.Errorf("%s %s %s: %d %s %v", c.role, c.request, c.body, w.Code, w.Body, w.Header())
		}
		if name == "token_list" && strings.Contains(w.Body.String(), "svt_") {
			t.Errorf("the list has a token: %s", w.Body)
		}
	}
}
