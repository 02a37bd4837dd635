package dashboard

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/lib/caller"
)

// TestSignOut: the login of a browser is refused once, and the next one leads to the first page.
func TestSignOut(t *testing.T) {
	l := newLab(t, "")
	ask := func(path string, cookies ...*http.Cookie) *httptest.ResponseRecorder {
		r := httptest.NewRequestWithContext(caller.With(t.Context(),
			caller.Caller{User: "<b>", Role: "operate", Programs: "shop:*,cat"}), http.MethodGet, path, nil)
		r.SetBasicAuth("b", "c")
		for _, c := range cookies {
			r.AddCookie(c)
		}
		w := httptest.NewRecorder()
		l.ServeHTTP(w, r)
		return w
	}
	first := ask("/ui/api/signout")
	if first.Code != http.StatusUnauthorized || !strings.HasPrefix(first.Header().Get("WWW-Authenticate"), "Basic") {
		t.Errorf("%d %v", first.Code, first.Header())
	}
	second := ask("/ui/api/signout", first.Result().Cookies()...)
	if second.Code != http.StatusFound || second.Header().Get("Location") != "../" ||
		second.Result().Cookies()[0].MaxAge >= 0 {
		t.Errorf("%d %v", second.Code, second.Header())
	}
	if page := ask("/ui/").Body.String(); !strings.Contains(page,
		`data-user="&lt;b&gt;" data-may="operate of shop:*, cat"`) {
		t.Errorf("%.300s", page)
	}
}
