package auth

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/rpc"
)

var users = []config.User{
	{Name: "rita", Password: "pw-rita", Role: "read"},
	{Name: "otto", Password: "pw-otto", Role: "operate", Programs: []string{"shop:*", "cat"}},
	{
		Name:     "bea",
		Password: "$2b$10$kQ9vTzLr3nW8yXc5Jd2Mhe9WigQYUhmwtEOdi4DYjfKjahadgckDW",
		Role:     "admin",
		Nodes:    []string{"one"},
	},
	{Name: "two", Password: "x", Role: "admin", Nodes: []string{"two"}},
	{Name: "dollar", Password: "$20 a month", Role: "read"},
}

func gateOf(all []config.User) (g *Gate, rejected *[]string) {
	rejected = &[]string{}
	g = NewGate(func(ctx context.Context, action, reason string, _ bool) {
		if action == "login" {
			*rejected = append(*rejected, caller.From(ctx).User+": "+reason)
		}
	})
	g.Tokens = NewTokens(nil, func([]Token) error { return nil })
	g.SetUsers(all, "one")
	return g, rejected
}

// whoami responds with the caller's user name, role and programs.
var whoami = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
	client, role := caller.From(r.Context()), "all"
	for _, need := range []rpc.Access{rpc.Admin, rpc.Act, rpc.Read} {
		if rpc.Permit(r.Context(), need) != nil {
			role = "less than " + need.Role()
		}
	}
	fmt.Fprintf(w, "%s %s %s", client.User, role, client.Programs)
})

// ask sends a request and returns the status, body and header of the response. login is "user:password",
// "Bearer …", or empty for no credentials.
func ask(t *testing.T, h http.Handler, login string) (int, string, http.Header) {
	t.Helper()
	r := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/", nil)
	if user, password, ok := strings.Cut(login, ":"); ok {
		r.SetBasicAuth(user, password)
	} else if login != "" {
		r.Header.Set("Authorization", login)
	}
	w := httptest.NewRecorder()
	h.ServeHTTP(w, r)
	return w.Code, strings.TrimSpace(w.Body.String()), w.Header()
}

func TestEntrances(t *testing.T) {
	g, _ := gateOf(users)
	nobody, _ := gateOf(nil)
	token, err := g.Tokens.Create(Token{Name: "ci", Role: "operate", Programs: []string{"cat"}})
	if err != nil {
		t.Fatal(err)
	}
	old := config.Login{Username: "ops", Password: "p", ReadOnlyUsername: "guest", ReadOnlyPassword: "q"}
	for _, tt := range []struct {
		name  string
		gate  *Gate
		at    Authenticator
		login string
		code  int
		text  string
	}{
		{"an open port without users", nobody, Authenticator{}, "", 200, "all"},
		{"it ignores logins", nobody, Authenticator{}, "rita:x", 200, "all"},
		{"and tokens, as long as there is none", nobody, Authenticator{}, "Bearer svt_x", 200, "all"},
		{"a port that is never open", nobody, Authenticator{AlwaysRequiresLogin: true}, "", 401, "Unauthorized"},
		{"an open port with users", g, Authenticator{}, "", 401, "Unauthorized"},
		{"a reader", g, Authenticator{}, "rita:pw-rita", 200, "rita less than operate"},
		{"a wrong password", g, Authenticator{}, "rita:pw-otto", 401, "Unauthorized"},
		{"one who has some programs", g, Authenticator{}, "otto:pw-otto", 200, "otto less than admin shop:*,cat"},
		{"an admin", g, Authenticator{}, "bea:pw-bea", 200, "bea all"},
		{"a password that only begins as a hash does", g, Authenticator{}, "dollar:$20 a month", 200,
			"dollar less than operate"},
		{"her hash", g, Authenticator{}, "bea:" + users[2].Password.Reveal(), 401, "Unauthorized"},
		{"a user of another node", g, Authenticator{}, "two:x", 401, "Unauthorized"},
		{"the old pair", g, Authenticator{Login: old}, "ops:p", 200, "ops all"},
		{"the old reader", g, Authenticator{Login: old}, "guest:q", 200, "guest less than operate"},
		{"a user at a port with a login", g, Authenticator{Login: old}, "rita:pw-rita", 200, "rita less than operate"},
		{"a token", g, Authenticator{Login: old}, "Bearer " + token, 200, "token:ci less than admin cat"},
		{"as a password", g, Authenticator{Login: old}, "token:" + token, 200, "token:ci less than admin cat"},
		{"with another case", g, Authenticator{Login: old}, "bearer " + token, 200, "token:ci less than admin cat"},
		{"a wrong one", g, Authenticator{Login: old}, "Bearer " + token[:len(token)-1], 401, "Unauthorized"},
		{"a token as the password of another name", g, Authenticator{Login: old}, "rita:" + token, 401, "Unauthorized"},
		{"a socket", g, Authenticator{Unix: true}, "", 200, "all"},
		{"a user at a socket", g, Authenticator{Unix: true}, "rita:pw-rita", 200, "rita less than operate"},
		{"with a wrong password", g, Authenticator{Unix: true}, "rita:x", 401, "Unauthorized"},
		{"a login that is nobody's, which supervisorctl may have for another server", g, Authenticator{Unix: true},
			"ops:p", 200, "all"},
		{"a socket with a login", g, Authenticator{Unix: true, Login: old}, "", 401, "Unauthorized"},
	} {
		tt.at.Gate = tt.gate
		if code, text, _ := ask(t, tt.at.Protect(whoami, Route{AuthorizesItself: true}), tt.login); code != tt.code ||
			text != tt.text {
			t.Errorf("%s: %d %q, want %d %q", tt.name, code, text, tt.code, tt.text)
		}
	}
}

// The tenth wrong password within a minute locks the user name for that client address, for one minute.
func TestGuesses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g, rejected := gateOf(users)
		h := (&Authenticator{Gate: g}).Protect(whoami, Route{AuthorizesItself: true})
		status := func(login string) int { code, _, _ := ask(t, h, login); return code }
		for i := range 9 {
			if got := status("rita:x"); got != 401 {
				t.Fatal(i, got)
			}
		}
		time.Sleep(lockWindow) // The earlier failures expire.
		status("rita:x")
		time.Sleep(lockWindow - time.Second)
		for i := range maxFailures { // The window slides: it does not start with the first failure.
			if got := status("rita:x"); got != 401 {
				t.Fatal(i, got)
			}
			if i == maxFailures/2 {
				time.Sleep(2 * time.Second)
			}
		}
		code, _, head := ask(t, h, "rita:pw-rita")
		if code != 429 || head.Get("Retry-After") != "60" || status("otto:pw-otto") != 200 {
			t.Errorf("%d, Retry-After %s", code, head.Get("Retry-After"))
		}
		if _, text, _ := ask(t, (&Authenticator{Gate: g}).Protect(whoami, Route{JSON: true}),
			"rita:pw-rita"); text != `{"message": "Too Many Requests: too many wrong passwords"}` {
			t.Errorf("a program gets %s", text)
		}
		if n := len(*rejected); n != 9+1+maxFailures+1 || !strings.Contains((*rejected)[n-1], "locked") {
			t.Errorf("%d were told, the last one is %s", n, (*rejected)[n-1])
		}
		time.Sleep(lockWindow)
		if got := status("rita:pw-rita"); got != 200 {
			t.Errorf("after a minute: %d", got)
		}
		for range 3 * maxFailures {
			if got := status("token:svt_x"); got != 401 {
				t.Fatalf("a wrong token: %d", got)
			}
		}
	})
}

// Concurrent guesses also count towards the limit of ten, and a correct guess is not revealed during a lockout.
func TestGuessesAtOnce(t *testing.T) {
	// The fake clock keeps all guesses within lockWindow, however long the hashing takes.
	synctest.Test(t, func(t *testing.T) {
		g, rejected := gateOf(users)
		var telling sync.Mutex
		g.Record = func(_ context.Context, _, reason string, _ bool) {
			telling.Lock()
			defer telling.Unlock()
			*rejected = append(*rejected, reason)
		}
		h := (&Authenticator{Gate: g}).Protect(whoami, Route{AuthorizesItself: true})
		var codes [maxFailures + 3]int
		var guessing sync.WaitGroup
		for i := range codes {
			guessing.Go(func() { codes[i], _, _ = ask(t, h, "bea:x") })
		}
		guessing.Wait()
		slices.Sort(codes[:])
		if codes[maxFailures-1] != 401 || codes[maxFailures] != 429 || len(*rejected) != maxFailures+1 {
			t.Errorf("%d, and %q", codes, *rejected)
		}
	})
}

// A port's own logins are locked out like those of users, whichever API receives the guesses.
func TestGuessesOfTheOneLogin(t *testing.T) {
	login := config.Login{Username: "ops", Password: "p", ReadOnlyUsername: "look", ReadOnlyPassword: "l"}
	refuses := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if user, password, _ := r.BasicAuth(); !matchesLogin(user, password, "ops", "p") {
			http.Error(w, "in the words of the device API", http.StatusUnauthorized)
		}
	})
	for name, tt := range map[string]struct {
		user, right string
		at          func(g *Gate) http.Handler
	}{
		"port": {"ops", "p", func(g *Gate) http.Handler {
			return (&Authenticator{Gate: g, Login: login}).Protect(whoami, Route{AuthorizesItself: true})
		}},
		"read only": {"look", "l", func(g *Gate) http.Handler {
			return (&Authenticator{Gate: g, Login: login}).Protect(whoami, Route{JSON: true})
		}},
		"socket": {"ops", "p", func(g *Gate) http.Handler {
			return (&Authenticator{Gate: g, Login: login, Unix: true}).Protect(whoami, Route{AuthorizesItself: true})
		}},
		"device API": {"ops", "p", func(g *Gate) http.Handler {
			return (&Authenticator{Gate: g, Login: login}).Protect(refuses, Route{JSON: true, HasAPIKeys: true})
		}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				g, rejected := gateOf(nil)
				h := tt.at(g)
				right := tt.user + ":" + tt.right
				for range maxFailures {
					code, text, _ := ask(t, h, tt.user+":x")
					if code != 401 || name == "device API" && !strings.Contains(text, "in the words of") {
						t.Fatal(code, text)
					}
				}
				if code, _, _ := ask(t, h, right); code != 429 || len(*rejected) != maxFailures+1 {
					t.Errorf("the right password gets %d, and %d were reported", code, len(*rejected))
				}
				time.Sleep(lockWindow)
				if code, _, _ := ask(t, h, right); code != 200 {
					t.Errorf("after a minute: %d", code)
				}
			})
		})
	}
}

// A login with an unknown name takes as long as one with a known name, because both compare a bcrypt hash.
func TestUnknownUser(t *testing.T) {
	g, _ := gateOf(users)
	h := (&Authenticator{Gate: g}).Protect(whoami, Route{AuthorizesItself: true})
	took := func(login string) time.Duration {
		begin := time.Now()
		ask(t, h, login)
		return time.Since(begin)
	}
	if known, unknown := took("bea:x"), took("nobody:x"); unknown < known/10 {
		t.Errorf("a wrong password took %s, a wrong name %s", known, unknown)
	}
	if known, none := took("bea:x"), took(""); none > known/2 {
		t.Errorf("a wrong password took %s, none at all %s", known, none)
	}
	ask(t, h, "bea:pw-bea")
	if first, second := took("bea:x"), took("bea:pw-bea"); second > first/2 {
		t.Errorf("a password that was right before took %s, a wrong one %s", second, first)
	}
}

// Removing or changing a user ends that user's open streams. A request that revokes its own login still gets
// its complete response.
func TestGone(t *testing.T) {
	for _, change := range []struct {
		name string
		to   []config.User
		ends bool
	}{
		{"removed", users[1:], true},
		{"another role", append([]config.User{{Name: "rita", Password: "pw-rita", Role: "admin"}}, users[1:]...), true},
		{"others change", users[:1], false},
	} {
		t.Run(change.name, func(t *testing.T) {
			g, _ := gateOf(users)
			open := make(chan struct{})
			server := httptest.NewServer(
				(&Authenticator{Gate: g}).Protect(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
					if r.URL.Path == "/change" {
						g.SetUsers(change.to, "one")
						io.WriteString(w, "done")
						return
					}
					http.NewResponseController(w).Flush()
					close(open)
					<-r.Context().Done()
				}), Route{AuthorizesItself: true}))
			defer server.Close()
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			get := func(path string) *http.Response {
				r, _ := http.NewRequestWithContext(ctx, http.MethodGet, server.URL+path, nil)
				r.SetBasicAuth("rita", "pw-rita")
				resp, err := http.DefaultClient.Do(r)
				if err != nil {
					t.Fatal(err)
				}
				return resp
			}
			stream := get("/")
			defer stream.Body.Close()
			<-open
			resp := get("/change")
			if text, err := io.ReadAll(resp.Body); err != nil || string(text) != "done" {
				t.Errorf("%q, %v", text, err)
			}
			resp.Body.Close()
			ended := make(chan struct{})
			go func() {
				io.Copy(io.Discard, stream.Body)
				close(ended)
			}()
			if !change.ends {
				cancel()
				<-ended
				return
			}
			select {
			case <-ended:
			case <-time.After(time.Minute):
				t.Error("the stream is still open")
			}
		})
	}
}

// keyed is a handler with its own API keys. Its route /v1/blink needs only the role operate.
type keyed struct{}

func (keyed) Operates(r *http.Request) bool { return r.URL.Path == "/v1/blink" }

func (keyed) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	known, looks := LoginStatus(r)
	fmt.Fprint(w, caller.From(r.Context()).User, " ", known, " ", looks)
}

// At a handler with its own API keys, the role that a user needs depends on the route.
func TestKeyAPIs(t *testing.T) {
	all := append([]config.User{{Name: "paul", Password: "x", Role: "operate"}}, users...)
	g, _ := gateOf(all)
	h := (&Authenticator{
		Gate:  g,
		Login: config.Login{Username: "ops", Password: "p"},
	}).Protect(keyed{}, Route{JSON: true, HasAPIKeys: true, Operable: keyed{}})
	for _, tt := range []struct {
		login, verb, path string
		code              int
		text              string
	}{
		{"ops:p", "GET", "/v1/device", 200, "ops true false"},
		{"ops:p", "POST", "/v1/reboot", 200, "ops true false"},
		{"ops:x", "GET", "/v1/device", 401, ""},
		{"", "GET", "/v1/device", 200, " false"},
		{"key:x", "POST", "/v1/reboot", 200, " false"}, // The handler checks the key itself.
		{"rita:pw-rita", "GET", "/v1/device", 200, "rita true true"},
		{"rita:pw-rita", "POST", "/v1/blink", 403, "operate"},
		{"rita:x", "GET", "/v1/device", 401, ""},
		{"paul:x", "GET", "/v1/device", 200, "paul true true"},
		{"paul:x", "POST", "/v1/blink", 200, "paul true false"},
		{"paul:x", "POST", "/v1/reboot", 403, "admin"},
		{"paul:x", "PUT", "/node", 403, "admin"},
		{"otto:pw-otto", "GET", "/v1/device", 403, "access to all programs"},
		{"bea:pw-bea", "POST", "/v1/reboot", 200, "bea true false"},
	} {
		r := httptest.NewRequestWithContext(t.Context(), tt.verb, tt.path, nil)
		if user, password, ok := strings.Cut(tt.login, ":"); ok {
			r.SetBasicAuth(user, password)
		}
		w := httptest.NewRecorder()
		h.ServeHTTP(w, r)
		if w.Code != tt.code || !strings.Contains(w.Body.String(), tt.text) {
			t.Errorf("%s %s %s: %d %s", tt.login, tt.verb, tt.path, w.Code, w.Body)
		}
	}
}

// TestWhole checks the default permissions of a route that does not authorize its callers itself.
func TestWhole(t *testing.T) {
	g, _ := gateOf(users)
	h := (&Authenticator{Gate: g, Unix: true}).Protect(whoami, Route{JSON: true})
	for _, tt := range []struct {
		login, verb string
		code        int
	}{
		{"", "POST", 200},
		{"rita:pw-rita", "GET", 200},
		{"rita:pw-rita", "POST", 403},
		{"bea:pw-bea", "DELETE", 200},
		{"otto:pw-otto", "GET", 403},
	} {
		r := httptest.NewRequestWithContext(t.Context(), tt.verb, "/", nil)
		if user, password, ok := strings.Cut(tt.login, ":"); ok {
			r.SetBasicAuth(user, password)
		}
		w := httptest.NewRecorder()
		h.ServeHTTP(w, r)
		if w.Code != tt.code {
			t.Errorf("%s %s: %d %s", tt.login, tt.verb, w.Code, w.Body)
		}
	}
}
