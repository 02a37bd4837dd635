package auth

import (
	"fmt"
	"io"
	"net/http"
	"os/user"
	"testing"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/testutil/handlertest"
)

// The handler can identify its caller for every kind of listener and login.
func TestBy(t *testing.T) {
	me, err := user.Current()
	if err != nil {
		t.Fatal(err)
	}
	h := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		client := caller.From(r.Context())
		fmt.Fprintf(w, "%s by %s", client, client.API)
	})
	open, closed := config.Login{}, config.Login{
		Username:         "ops",
		Password:         "p",
		ReadOnlyUsername: "eve",
		ReadOnlyPassword: "q",
	}
	for _, tt := range []struct {
		login                config.Login
		unix                 bool
		user, password, want string
	}{
		{open, false, "", "", "127.0.0.1 by rest"},
		{open, false, "mallory", "x", "127.0.0.1 by rest"}, // The unchecked user name is ignored.
		{open, true, "", "", me.Username + " from unix by rest"},
		{closed, false, "ops", "p", "ops from 127.0.0.1 by rest"},
		{closed, false, "eve", "q", "eve from 127.0.0.1 by rest"},
		{closed, true, "ops", "p", "ops from unix by rest"},
	} {
		client, site := http.DefaultClient, "http://localhost"
		h := (&Authenticator{Gate: NewGate(nil), Login: tt.login, Unix: tt.unix}).Protect(h, Route{API: caller.REST})
		if tt.unix {
			client = handlertest.ServeUnix(t, h)
		} else {
			site = handlertest.Serve(t, h)
		}
		r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, site, nil)
		if err != nil {
			t.Fatal(err)
		}
		if tt.user != "" {
			r.SetBasicAuth(tt.user, tt.password)
		}
		resp, err := client.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		got, err := io.ReadAll(resp.Body)
		resp.Body.Close()
		if err != nil || string(got) != tt.want {
			t.Errorf("%+v: %q, %v", tt, got, err)
		}
	}
	if got := lookUpAccountName(4242424); got != "4242424" {
		t.Errorf("a user without a name is %q", got)
	}
	for c, want := range map[caller.Caller]string{{}: "", {User: "ops"}: "ops", {Address: "::1"}: "::1"} {
		if c.String() != want {
			t.Errorf("%+v is %q", c, c)
		}
	}
}
