package caller

import (
	"context"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/supvisors/supvisors/internal/lib/pattern"
)

// Caller identifies the source of a request. The zero value is the daemon itself.
type Caller struct {
	// User is the login name, or "" if the caller has not logged in.
	User string `json:"user,omitempty"`
	// Address is the IP address of the client, or the constant Unix.
	Address string `json:"address,omitempty"`
	API     API    `json:"door,omitempty"`
	// Program names the supervised process that sent the request, such as an event listener. It is empty for
	// other callers.
	Program string `json:"program,omitempty"`
	// Role limits the operations that the caller may perform. Programs is a comma-separated list of patterns
	// that limits the processes that the caller can access. An empty value means no limit.
	Role     string `json:"role,omitempty"`
	Programs string `json:"programs,omitempty"`
	// Nodes lists the nicknames of the nodes on which the caller may act, separated by commas. It is empty for
	// all nodes.
	Nodes string `json:"nodes,omitempty"`
	// Anonymous is true if the request arrived on a TCP port that requires no login.
	Anonymous bool `json:"anonymous,omitempty"`
	// Rollout names the release or set whose roll-out acts on the caller's behalf, such as
	// "release 2 of shop (shop-1.5.0.tgz)". It is empty for everything else.
	Rollout string `json:"rollout,omitempty"`
	// Rollback holds the supervisorctl arguments that undo the roll-out, such as "deploy shop --back". It is
	// empty if there is no earlier version, or if the roll-out is itself a rollback.
	Rollback string `json:"rollback,omitempty"`
}

// TokenPrefix begins the User of a caller who has logged in with a token.
const TokenPrefix = "token:"

// HasName reports whether a value of Caller.User is the name that a person has asked for. The name of a token needs no
// TokenPrefix.
func HasName(user, name string) bool { return user == name || user == TokenPrefix+name }

// MayUseNode reports whether the caller may act on the node with this nick.
func (c Caller) MayUseNode(nick string) bool {
	return c.Nodes == "" || slices.Contains(strings.Split(c.Nodes, ","), nick)
}

// MayAccess reports whether the caller may access a process. The name has the form that status displays:
// "group:name", or just "name" if the group has the same name.
func (c Caller) MayAccess(name string) bool {
	if c.Programs == "" {
		return true
	}
	if group, whole := strings.CutSuffix(name, ":*"); whole {
		return c.MayAccessAll(group)
	}
	if !strings.Contains(name, ":") {
		return c.programs().Has(name, name+":"+name)
	}
	return c.programs().Has(name)
}

// MayAccessAll reports whether the caller may access all processes of a group, including any that are added
// later.
func (c Caller) MayAccessAll(group string) bool {
	return c.Programs == "" || c.programs().HasAll(group)
}

// MayAccessSome reports whether the caller might have access to at least one process of a group.
func (c Caller) MayAccessSome(group string) bool {
	return c.Programs == "" || c.programs().HasSome(group)
}

func (c Caller) programs() pattern.List { return strings.Split(c.Programs, ",") }

// Unix is the value of Caller.Address for a client that connects through a Unix socket.
const Unix = "unix"

// API identifies the interface through which a request arrived.
type API string

// The values of API.
const (
	XMLRPC API = "xmlrpc"
	REST   API = "rest"
	Page   API = "page"
	MCP    API = "mcp" // MCP is an AI assistant that connects through supervisorctl.
	Signal API = "signal"
	Repair API = "repair" // Repair is the cluster itself, when it recovers from a failure.
)

// MCPAgent is the User-Agent header of requests that arrive through the MCP server.
const MCPAgent = "supervisorctl-mcp"

// String describes the caller for logs: "ops from 10.0.0.7", "ops (mcp) from unix" or "memmon (root from
// unix)". It returns "" for the daemon itself. A roll-out precedes its user: "release 2 of shop
// (shop-1.5.0.tgz), ops from 10.0.0.7".
func (c Caller) String() string {
	client := c.client()
	if c.Rollout != "" && client != "" {
		return c.Rollout + ", " + client
	}
	return c.Rollout + client
}

func (c Caller) client() string {
	if c.API == MCP {
		c.User = strings.TrimSpace(c.User + " (mcp)")
	}
	client := c.User + c.Address
	if c.User != "" && c.Address != "" {
		client = c.User + " from " + c.Address
	}
	if c.Program != "" {
		return c.Program + " (" + client + ")"
	}
	return client
}

type key struct{}

// With returns a context in which c is the caller.
func With(ctx context.Context, c Caller) context.Context { return context.WithValue(ctx, key{}, &c) }

type auditedKey struct{}

// WithRequest is like With, but the context also tracks whether the request has been recorded in the history.
// See MarkAudited.
func WithRequest(ctx context.Context, c Caller) context.Context {
	return &request{Context: ctx, caller: c}
}

type request struct {
	context.Context
	caller  Caller
	audited atomic.Bool
}

// Value implements context.Context.
func (r *request) Value(k any) any {
	switch k.(type) {
	case key:
		return &r.caller
	case auditedKey:
		return &r.audited
	}
	return r.Context.Value(k)
}

// MarkAudited marks the request in ctx as recorded in the history, and reports whether it was already marked.
func MarkAudited(ctx context.Context) (before bool) {
	audited, ok := ctx.Value(auditedKey{}).(*atomic.Bool)
	return ok && audited.Swap(true)
}

type failoverKey struct{}

// WithFailover returns a context for starting a process that was running on a lost node.
func WithFailover(ctx context.Context) context.Context {
	return context.WithValue(ctx, failoverKey{}, true)
}

// IsFailover reports whether ctx is derived from WithFailover.
func IsFailover(ctx context.Context) bool { return ctx.Value(failoverKey{}) != nil }

// From returns the caller stored in ctx, or the zero Caller if there is none.
func From(ctx context.Context) Caller {
	if c, ok := ctx.Value(key{}).(*Caller); ok {
		return *c
	}
	return Caller{}
}
