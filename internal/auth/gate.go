package auth

import (
	"context"
	"reflect"
	"sync/atomic"
	"time"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process/caller"
	"github.com/supvisors/supvisors/rpc"
)

// Gate knows the users and tokens of a node. They may change at any time.
type Gate struct {
	Tokens *Tokens // nil without any
	// Record puts into the history what the caller of a context has tried, "login" or a request, and what came of it.
	Record func(ctx context.Context, what, result string, refused bool)
	// ProgramOf returns the name of the program to which a process belongs, "" for none of this node. nil knows none.
	ProgramOf func(pid int) string
	// HasOpenPort is true if a TCP port of the node has no login of its own.
	HasOpenPort bool
	// HasSecret reports whether the cluster has a secret or certificates. It is nil for a standalone node.
	HasSecret func() bool

	users      atomic.Pointer[userTable]
	attachment attachment
	locks      locks
	hashing    *hashing
}

// userTable holds the [user:] sections of a node. It does not change once it is published.
type userTable struct {
	node      string             // the nick of the node
	byName    map[string]*member // the users whose sections apply to the node
	elsewhere map[string]bool    // the names of the users whose sections apply only to other nodes
}

// member is somebody who has a name, by a section or by a token.
type member struct {
	config.User
	ctx context.Context // ends when he may not come in any more, or as somebody else
	end context.CancelFunc
}

func newMember(u config.User) *member {
	m := &member{User: u}
	m.ctx, m.end = context.WithCancel(context.Background())
	return m
}

// NewGate returns a Gate without users.
func NewGate(record func(ctx context.Context, what, result string, refused bool)) *Gate {
	g := &Gate{Record: record, hashing: newHashing()}
	g.users.Store(&userTable{})
	return g
}

// Use replaces the users of a node. If a user was removed or has another role, the open streams of this user end.
func (g *Gate) Use(all []config.User, node string) {
	before := g.users.Load().byName
	now := map[string]*member{}
	elsewhere := map[string]bool{}
	for _, u := range all {
		if !u.AppliesTo(node) {
			elsewhere[u.Name] = true
			continue
		}
		if m := before[u.Name]; m != nil && reflect.DeepEqual(m.User, u) {
			now[u.Name] = m
			continue
		}
		now[u.Name] = newMember(u)
	}
	g.users.Store(&userTable{node: node, byName: now, elsewhere: elsewhere})
	for name, m := range before {
		if now[name] != m {
			m.end()
		}
	}
}

// Asks reports whether the node has users. Then each port asks for a login.
func (g *Gate) Asks() bool { return len(g.users.Load().byName) > 0 }

// logIn returns the user with this name and password, nil for none, or for how long the name is locked. It counts wrong passwords; tokens are too long to be
// guessed. A name that gets locked while its password is compared is locked for that too: the answer does not tell whether it was right.
func (g *Gate) logIn(
	ctx context.Context, own config.Login, users map[string]*member, password string,
) (m *member, locked time.Duration) {
	who := caller.From(ctx)
	attempt := attemptOf(who)
	locked = g.locks.locked(attempt, time.Now())
	if locked > 0 || who.User+password == "" { // a caller without a login learns nothing by the time that it takes
		return nil, locked
	}
	m = g.find(own, users, who.User, password)
	last := false
	if who.User != config.TokenUser {
		last, locked = g.locks.tried(attempt, m != nil, time.Now())
		if locked > 0 {
			return nil, locked
		}
	}
	if m == nil {
		g.Record(ctx, "login", "wrong user or password", true)
	}
	if last {
		g.Record(ctx, "login", "too many wrong passwords: locked for a minute", true)
	}
	return m, 0
}

// find returns the user with this name and password; nil for none. The one login of a listener has no role, and may do everything.
func (g *Gate) find(own config.Login, users map[string]*member, name, password string) *member {
	switch {
	case own.Username+own.Password.Reveal() != "" && fits(name, password, own.Username, own.Password.Reveal()):
		return &member{User: config.User{Name: name}, ctx: context.Background()}
	case own.ReadOnlyUsername != "" && fits(name, password, own.ReadOnlyUsername, own.ReadOnlyPassword.Reveal()):
		return &member{User: config.User{Name: name, Role: rpc.Read.Role()}, ctx: context.Background()}
	case name == config.TokenUser:
		return g.Tokens.find(password)
	}
	m := users[name]
	if m == nil && len(users) > 0 {
		g.hashing.fits(password, nobodys)
	}
	if m == nil || !g.hashing.fits(password, m.Password.Reveal()) {
		return nil
	}
	return m
}
