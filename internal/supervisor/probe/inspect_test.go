package probe

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/supvisors/supvisors/internal/process"
)

func TestHeadersAndRedirects(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.Host != "shop.test":
			w.WriteHeader(http.StatusBadRequest)
		case r.Header.Get("X-Forwarded-Proto") != "https":
			http.Redirect(w, r, "https://shop.test/", http.StatusMovedPermanently)
		}
	}))
	defer server.Close()
	check := process.Check{Kind: process.CheckHTTP, Target: server.URL}
	all := []process.Header{{Name: "Host", Value: "shop.test"}, {Name: "X-Forwarded-Proto", Value: "https"}}
	for _, tt := range []struct {
		headers  []process.Header
		passes   bool
		redirect Redirect
	}{
		{headers: nil, passes: false},
		{headers: all[:1], passes: true, redirect: Redirect{Status: 301, IsToHTTPS: true}},
		{headers: all, passes: true},
	} {
		_, run := newCheckFuncs(Request{Check: check, Headers: tt.headers})
		if err := run(t.Context()); (err == nil) != tt.passes {
			t.Errorf("%v: got %v, want a success: %v", tt.headers, err, tt.passes)
		}
		if got, _ := FindRedirect(t.Context(), check, tt.headers); got != tt.redirect {
			t.Errorf("%v: got %+v, want %+v", tt.headers, got, tt.redirect)
		}
	}
}
