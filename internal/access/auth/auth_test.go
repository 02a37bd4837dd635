package auth

import (
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/lib/secret"
)

func TestOneLogin(t *testing.T) {
	// This is the digest of "thepassword", from Supervisor's documentation.
	const sha = "{SHA}82ab876d1387bfafe46cc1c8a2ef074eae50cb1d"
	tests := []struct {
		name               string
		username, password string // These credentials are configured.
		user, pass         string // The client sends these credentials, unless both are empty.
		want               int
	}{
		{"no login needed", "", "", "", "", 200},
		{"no login needed, one given", "", "", "u", "p", 200},
		{"plain", "u", "p", "u", "p", 200},
		{"no header", "u", "p", "", "", 401},
		{"wrong password", "u", "p", "u", "q", 401},
		{"longer password", "u", "p", "u", "pp", 401},
		{"empty password", "u", "p", "u", "", 401},
		{"wrong user", "u", "p", "v", "p", 401},
		{"colon in the password", "u", "p:q", "u", "p:q", 200},
		{"sha", "u", sha, "u", "thepassword", 200},
		{"sha in capitals", "u", "{SHA}" + strings.ToUpper(sha[5:]), "u", "thepassword", 200},
		{"sha, wrong password", "u", sha, "u", "password", 401},
		{"sha, the digest is not the password", "u", sha, "u", sha, 401},
		{"sha, nor without its mark", "u", sha, "u", sha[5:], 401},
		{"sha of nothing", "u", "{SHA}", "u", "", 401},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			h := require(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { io.WriteString(w, "in") }),
				config.Login{Username: test.username, Password: secret.String(test.password)}, false)
			r := httptest.NewRequest("POST", "/RPC2", nil)
			if test.user+test.pass != "" {
				r.SetBasicAuth(test.user, test.pass)
			}
			w := httptest.NewRecorder()
			h.ServeHTTP(w, r)
			if w.Code != test.want || (w.Body.String() == "in") != (test.want == 200) {
				t.Errorf("%d %q", w.Code, w.Body)
			}
			if got := w.Header().Get("WWW-Authenticate"); test.want == 401 && got != `Basic realm="default"` {
				t.Errorf("WWW-Authenticate: %q", got)
			}
		})
	}
}

// A REST client without credentials gets the 401 response in JSON.
func TestLoginOfREST(t *testing.T) {
	const unauthorized = `{"message": "Unauthorized", "hint": "Send a valid login (curl -u USER:PASSWORD) or token ` +
		`(curl --oauth2-bearer TOKEN). An admin creates a token with supervisorctl token create."}` + "\n"
	for json, want := range map[bool]string{true: unauthorized, false: "Unauthorized\n"} {
		w := httptest.NewRecorder()
		require(http.NotFoundHandler(), config.Login{Username: "u", Password: "p"}, json).ServeHTTP(w,
			httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/", nil))
		if w.Code != http.StatusUnauthorized || w.Body.String() != want || w.Header().Get("WWW-Authenticate") == "" {
			t.Errorf("%v: %d %q", json, w.Code, w.Body)
		}
	}
}

// require protects h like a listener that has only the login l.
func require(h http.Handler, l config.Login, json bool) http.Handler {
	return (&Authenticator{
		Gate:  NewGate(func(context.Context, string, string, bool) {}),
		Login: l,
	}).Protect(h, Route{JSON: json, AuthorizesItself: true})
}

// A wrong login is recorded in the audit log, but a request without credentials is not.
func TestRefusedLogin(t *testing.T) {
	var told []string
	gate := NewGate(func(ctx context.Context, _, _ string, _ bool) { told = append(told, caller.From(ctx).String()) })
	h := (&Authenticator{
		Gate:  gate,
		Login: config.Login{Username: "u", Password: "p"},
	}).Protect(http.NotFoundHandler(), Route{})
	for _, login := range [][]string{nil, {"", ""}, {"mallory", "p"}, {"u", "p"}} {
		r := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/", nil)
		if login != nil {
			r.SetBasicAuth(login[0], login[1])
		}
		h.ServeHTTP(httptest.NewRecorder(), r)
	}
	if want := []string{"mallory from 192.0.2.1"}; !slices.Equal(told, want) {
		t.Errorf("told of %q, want %q", told, want)
	}
}
