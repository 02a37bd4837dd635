package auth

import (
	"context"
	"reflect"
	"sync"
	"sync/atomic"
	"time"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/rpc"
)

// A Gate holds the users and tokens of a node, and checks logins against them. All listeners of the node share
// one Gate. Users and tokens may change while requests are served, but the exported fields must be set before.
type Gate struct {
	// Tokens holds the cluster's access tokens. It may be nil.
	Tokens *Tokens
	// Record writes an audit record for the caller in ctx. The action is "login", or the method and path of a
	// request.
	Record func(ctx context.Context, action, result string, rejected bool)
	// ProgramOf returns the name of the local program that a process belongs to, or "" if there is none. The
	// field may be nil.
	ProgramOf func(pid int) string
	// HasOpenPort is true if the node has a TCP port with neither a username nor tokens_only.
	HasOpenPort bool
	// HasTokensOnlyPort is true if the node has a TCP port with tokens_only.
	HasTokensOnlyPort bool
	// HasSecret reports whether the cluster has a secret or certificates. It is nil for a standalone node.
	HasSecret func() bool

	users      atomic.Pointer[userTable]
	proxy      atomic.Pointer[trustedProxy]
	attachment attachment
	lockouts   lockoutTable
	passwords  *passwordChecker
	// proxyLogins is keyed by the *principal of each open request that the proxy has authenticated.
	proxyLogins sync.Map
}

// A userTable holds the users from the [user:NAME] sections of the configuration. It is immutable once
// published.
type userTable struct {
	// node is the nickname of the local node.
	node string
	// byName holds the users whose sections apply to the local node.
	byName map[string]*principal
	// onOtherNodes holds the names of the users whose sections apply only to other nodes.
	onOtherNodes map[string]bool
}

// A principal is an identity that a client can log in as: a configured user, a listener's login or a token.
type principal struct {
	config.User
	// ctx is canceled when the user or token is removed, changes or expires. That ends the principal's open
	// requests.
	ctx    context.Context
	cancel context.CancelFunc
	// release frees a principal that was made for one request. It is nil for all others.
	release func()
}

func newPrincipal(u config.User) *principal {
	m := &principal{User: u}
	m.ctx, m.cancel = context.WithCancel(context.Background())
	return m
}

// NewGate returns a Gate without users.
func NewGate(record func(ctx context.Context, action, result string, rejected bool)) *Gate {
	g := &Gate{Record: record, passwords: newPasswordChecker()}
	g.users.Store(&userTable{})
	return g
}

// SetUsers replaces the configured users. It cancels the open requests of each user that was removed or
// changed. node is the nickname of the local node.
func (g *Gate) SetUsers(all []config.User, node string) {
	previous := g.users.Load()
	before := previous.byName
	updated := map[string]*principal{}
	onOtherNodes := map[string]bool{}
	for _, u := range all {
		if !u.AppliesTo(node) {
			onOtherNodes[u.Name] = true
			continue
		}
		if m := before[u.Name]; m != nil && reflect.DeepEqual(m.User, u) {
			updated[u.Name] = m
			continue
		}
		updated[u.Name] = newPrincipal(u)
	}
	g.users.Store(&userTable{node: node, byName: updated, onOtherNodes: onOtherNodes})
	g.endProxyLogins(previous, g.users.Load())
	for name, m := range before {
		if updated[name] != m {
			m.cancel()
		}
	}
}

// HasUsers reports whether any [user:NAME] section applies to the node.
func (g *Gate) HasUsers() bool { return len(g.users.Load().byName) > 0 }

// RequiresLogin reports whether every TCP port requires a login, because the node has users or [proxy_login].
func (g *Gate) RequiresLogin() bool { return g.HasUsers() || g.proxy.Load() != nil }

// logIn checks the password of the caller in ctx. It returns the principal, or nil if the login fails. If the
// user name is locked out, it also returns the remaining time.
//
// Wrong passwords count towards a lockout. Wrong tokens do not, because tokens are too long to guess. A lockout
// that begins during the comparison also applies to this attempt, so the response does not reveal whether the
// password was correct.
func (g *Gate) logIn(
	ctx context.Context, listenerLogin config.Login, users map[string]*principal, password string,
) (m *principal, locked time.Duration) {
	client := caller.From(ctx)
	key := lockoutKeyOf(client)
	locked = g.lockouts.remainingLockout(key, time.Now())
	// Returning early for empty credentials is safe, because its timing reveals nothing about users.
	if locked > 0 || client.User+password == "" {
		return nil, locked
	}
	m = g.checkCredentials(listenerLogin, users, client.User, password)
	causedLockout := false
	if client.User != config.TokenUser {
		causedLockout, locked = g.lockouts.recordAttempt(key, m != nil, time.Now())
		if locked > 0 {
			return nil, locked
		}
	}
	if m == nil {
		g.Record(ctx, "login", "wrong user or password", true)
	}
	if causedLockout {
		g.Record(ctx, "login", "too many wrong passwords: locked for a minute", true)
	}
	return m, 0
}

// checkCredentials returns the principal with this name and password, or nil. The main login of a listener has
// no role, which means that it may do everything.
func (g *Gate) checkCredentials(
	listenerLogin config.Login, users map[string]*principal, name, password string,
) *principal {
	switch {
	case listenerLogin.Username+listenerLogin.Password.Reveal() != "" &&
		matchesLogin(name, password, listenerLogin.Username, listenerLogin.Password.Reveal()):
		return &principal{User: config.User{Name: name}, ctx: context.Background()}
	case listenerLogin.ReadOnlyUsername != "" &&
		matchesLogin(name, password, listenerLogin.ReadOnlyUsername, listenerLogin.ReadOnlyPassword.Reveal()):
		return &principal{User: config.User{Name: name, Role: rpc.Read.Role()}, ctx: context.Background()}
	case name == config.TokenUser:
		return g.Tokens.find(password)
	}
	m := users[name]
	if m == nil && len(users) > 0 {
		g.passwords.matches(password, dummyHash)
	}
	if m == nil || !g.passwords.matches(password, m.Password.Reveal()) {
		return nil
	}
	return m
}
