// Package caller tells on whose behalf something is done: it is settled where a request comes in, and goes with its context, with what the
// cluster is asked, and with its orders to other nodes.
package caller

import (
	"context"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/supvisors/supvisors/internal/process/pattern"
)

// Caller identifies the source of a request. The zero value is the daemon itself.
type Caller struct {
	User    string `json:"user,omitempty"`    // the login; "" without one
	Address string `json:"address,omitempty"` // the IP address, or Unix
	Door    Door   `json:"door,omitempty"`
	Program string `json:"program,omitempty"` // the process of this daemon that has called by itself, such as an event listener; "" for none
	// Role and Programs bound what the caller may do, and which processes there are for him: patterns with commas between them. "" is no bound.
	Role     string `json:"role,omitempty"`
	Programs string `json:"programs,omitempty"`
	// Nodes lists the nicks of the nodes on which the caller may act, separated by commas. It is empty for all nodes.
	Nodes string `json:"nodes,omitempty"`
	// Anonymous is true if the request came to a TCP port that asks for no login.
	Anonymous bool `json:"anonymous,omitempty"`
	// Rollout names the release or set whose roll-out acts on the caller's behalf, such as
	// "release 2 of shop (shop-1.5.0.tgz)". It is empty for everything else.
	Rollout string `json:"rollout,omitempty"`
	// Rollback holds the arguments of supervisorctl that undo that roll-out, such as "deploy shop --back". It is empty
	// if there is nothing to return to, or if the roll-out is itself going back.
	Rollback string `json:"rollback,omitempty"`
}

// MayUseNode reports whether the caller may act on the node with this nick.
func (c Caller) MayUseNode(nick string) bool {
	return c.Nodes == "" || slices.Contains(strings.Split(c.Nodes, ","), nick)
}

// May reports whether there is a process for the caller, by its name as status shows it: group:name, or the one name that both have.
func (c Caller) May(name string) bool {
	if c.Programs == "" {
		return true
	}
	if group, whole := strings.CutSuffix(name, ":*"); whole {
		return c.MayAll(group)
	}
	if !strings.Contains(name, ":") {
		return c.programs().Has(name, name+":"+name)
	}
	return c.programs().Has(name)
}

// MayAll reports whether all processes of a group are there for the caller, those too that it may get.
func (c Caller) MayAll(group string) bool { return c.Programs == "" || c.programs().HasAll(group) }

// MaySome reports whether there may be a process of a group for the caller.
func (c Caller) MaySome(group string) bool { return c.Programs == "" || c.programs().HasSome(group) }

func (c Caller) programs() pattern.List { return strings.Split(c.Programs, ",") }

// Unix is the address of a client that calls by a Unix socket.
const Unix = "unix"

// Door is the interface that was used.
type Door string

// The doors.
const (
	XMLRPC Door = "xmlrpc"
	REST   Door = "rest"
	Page   Door = "page"
	MCP    Door = "mcp" // an assistant, through supervisorctl
	Signal Door = "signal"
	Repair Door = "repair" // the cluster itself, when it handles a failure
)

// MCPAgent is the User-Agent of the door MCP.
const MCPAgent = "supervisorctl-mcp"

// String returns "ops from 10.0.0.7", "ops (mcp) from unix" or "memmon (root from unix)" as far as it is known, and "" for the daemon itself.
// A roll-out comes before its user: "release 2 of shop (shop-1.5.0.tgz), ops from 10.0.0.7".
func (c Caller) String() string {
	client := c.client()
	if c.Rollout != "" && client != "" {
		return c.Rollout + ", " + client
	}
	return c.Rollout + client
}

func (c Caller) client() string {
	if c.Door == MCP {
		c.User = strings.TrimSpace(c.User + " (mcp)")
	}
	who := c.User + c.Address
	if c.User != "" && c.Address != "" {
		who = c.User + " from " + c.Address
	}
	if c.Program != "" {
		return c.Program + " (" + who + ")"
	}
	return who
}

type key struct{}

// With returns a context in which c is the caller.
func With(ctx context.Context, c Caller) context.Context { return context.WithValue(ctx, key{}, &c) }

type notedKey struct{}

// Noting is With for a request: the context also remembers whether the history has something of what is done in it.
func Noting(ctx context.Context, c Caller) context.Context { return &request{Context: ctx, caller: c} }

type request struct {
	context.Context
	caller Caller
	noted  atomic.Bool
}

// Value implements context.Context.
func (r *request) Value(k any) any {
	switch k.(type) {
	case key:
		return &r.caller
	case notedKey:
		return &r.noted
	}
	return r.Context.Value(k)
}

// Note tells that the history has something, and returns whether it had before.
func Note(ctx context.Context) (before bool) {
	noted, ok := ctx.Value(notedKey{}).(*atomic.Bool)
	return ok && noted.Swap(true)
}

type movedKey struct{}

// Moving returns a context for the start of a process that ran on a node which is lost.
func Moving(ctx context.Context) context.Context { return context.WithValue(ctx, movedKey{}, true) }

// Moved reports whether a context comes from Moving.
func Moved(ctx context.Context) bool { return ctx.Value(movedKey{}) != nil }

// From returns the caller of a context.
func From(ctx context.Context) Caller {
	if c, ok := ctx.Value(key{}).(*Caller); ok {
		return *c
	}
	return Caller{}
}
