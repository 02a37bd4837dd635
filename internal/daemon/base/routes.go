package base

import (
	"net/http"
	"slices"

	"github.com/supvisors/supvisors/internal/auth"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/rest/device"
)

// Access says which clients may use a route.
type Access int

const (
	// Login admits clients that may log in at the listener; pages of other sites may only look.
	Login Access = iota
	// Site is the same, but that the handler itself looks after pages of other sites.
	Site
	// XMLRPC is as Login, for clients of XML-RPC.
	XMLRPC
	// REST is the same for programs: they are told in JSON, and pages of cors_origins may use it.
	REST
	// Key admits clients with a key. The handler asks for it.
	Key
	// Peer is for requests of other nodes of the cluster, which are signed. Without a cluster it admits no request.
	Peer

	// Judges marks a handler that checks the role and the processes of its caller itself: Login|Judges. On all other routes, users may only read, admins
	// may do the rest, and users that are limited to some processes are refused.
	Judges Access = 1 << 8
	// Verified marks a route that reveals files of the host: REST|Verified. See [auth.RequireVerified].
	Verified Access = 1 << 9
	// Essential marks a route without which the cluster cannot keep programs running: Peer|Essential. It stays open
	// while the node distrusts its peers, so its handler must refuse what a stranger could misuse.
	Essential Access = 1 << 10
)

// Kind returns the access without its flags.
func (a Access) Kind() Access { return a &^ (Judges | Verified | Essential) }

// Route is what a part serves.
type Route struct {
	Access   Access
	At       func(*Listener) (http.Handler, error) // its handler at a listener, nil for none
	Patterns []string
}

// Handle serves a pattern on the ports and sockets of the node: a path, or with a star at its end all that begin with it. The longest one counts.
func (b *Base) Handle(pattern string, a Access, h http.Handler) {
	b.HandleAt(a, func(l *Listener) (http.Handler, error) {
		if l.Alone {
			return nil, nil
		}
		return h, nil
	}, pattern)
}

// HandleAt serves patterns with a handler of its own at each listener, nil for none.
func (b *Base) HandleAt(a Access, at func(*Listener) (http.Handler, error), patterns ...string) {
	b.Routes = append(b.Routes, Route{a, at, patterns})
}

// HandleAPI serves an API that asks for keys, at the listeners that have it (apis). It answers all other paths as well where the gateway does not.
func (b *Base) HandleAPI(api string, at func(*Listener) (http.Handler, error), roots []string) {
	b.HandleAt(Key, func(l *Listener) (http.Handler, error) {
		if !l.Serves(api) {
			return nil, nil
		}
		return at(l)
	}, Below(roots)...)
	b.HandleAt(Key, func(l *Listener) (http.Handler, error) {
		if !l.Serves(api) || l.Serves("supvisors") {
			return nil, nil
		}
		return at(l)
	}, "*")
}

// Below returns the patterns of all paths that begin with one of these first segments.
func Below(roots []string) (patterns []string) {
	for _, root := range roots {
		patterns = append(patterns, "/"+root, "/"+root+"/*")
	}
	return patterns
}

// Listener is a port or a socket, as its routes see it.
type Listener struct {
	config.InetServer              // a Unix socket has a login alone
	Alone             bool         // it serves REST clients alone: a section [rest:x]
	Rest              *config.Rest // the options for them; nil for the defaults
	Names             []string     // by which browsers may call it without a login
	Asks              func() bool  // reports whether there are users, so that it asks for a login
}

// Serves reports whether a listener for REST clients alone has an API (apis).
func (l *Listener) Serves(api string) bool { return l.Alone && slices.Contains(l.Rest.APIs, api) }

// Door tells an API that has keys whom it may let in beside those.
func (l *Listener) Door() device.Door {
	d := device.Door{Known: auth.Known, TrustLoopback: l.Rest.TrustLoopback, Hosts: append(slices.Clone(l.Names), l.AllowedHosts...), Origins: l.Rest.Origins}
	if !l.Rest.TrustAsked {
		d.Asks = l.Asks
	}
	return d
}
