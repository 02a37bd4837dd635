package agent

import (
	"context"
	"encoding/json"
	"iter"
	"net/url"
	"time"
)

// Agent is the node that a [Handler] serves. Its methods must be safe for concurrent use. Methods that take a
// context may block, and the others return the node's latest published state. If the context is canceled, the
// method returns, but an operation that has started runs to completion. Neither side may modify a returned
// value.
//
// The error types of this package select the HTTP response. Any other error counts as a failure of the node. A
// nil slice is equivalent to an empty slice.
type Agent interface {
	// Status returns the data for GET /status.
	Status(ctx context.Context) (Status, error)
	// Workers returns the data for GET /status/workers.
	Workers(ctx context.Context) (Workers, error)

	// Node returns the data for GET /node.
	Node() Node
	// HasPattern reports whether any rule mentions pattern as a stereotype, which is a label for a group of
	// nodes.
	HasPattern(pattern string) bool
	// Register makes the node a cluster member in state Configuring. It returns *Conflict if the node is
	// already registered, *BadInput if r names another node, *Forbidden for peers that the node must not join,
	// and *WrongToken for another cluster's token. After an error, the node is unchanged.
	Register(ctx context.Context, r Registration) error
	// SetToken replaces the node's cluster token. It returns *WrongState unless the node is Configuring, and
	// *WrongToken for another cluster's token.
	SetToken(ctx context.Context, token string) error
	// SetState moves a registered node from Configuring to Configured. It returns *WrongState if the node is in
	// neither state.
	SetState(ctx context.Context, state State) error
	// Unregister drains the node and removes it from the cluster. It returns *WrongState unless the node is
	// Configuring or Configured.
	Unregister(ctx context.Context, u Unregistration) error

	// Applications returns the applications that are configured on this node, sorted by name.
	Applications() []Application
	// Settings returns the stored attributes and service configurations.
	Settings() Settings
	// Edit calls change with a copy of the settings and stores the result before it returns. If change fails,
	// Edit stores nothing and returns that error. Calls are serialized. The changes affect the processes whose
	// environment depends on them (see Environment).
	Edit(ctx context.Context, change func(*Settings) error) error
	// Services returns the data for GET /service.
	Services(ctx context.Context) (Services, error)
	// Suspend disables and stops all programs of the applications on this node or, if suspended is false,
	// enables and starts them. Applications that are already in that state are unchanged. It returns *BadInput
	// if a program also belongs to another application.
	Suspend(ctx context.Context, applications []string, suspended bool) error
	// Policies returns the data for GET /service/policy.
	Policies(ctx context.Context) ([]Policy, error)

	// Agreements returns all stored agreements, in any order.
	Agreements(ctx context.Context) ([]Agreement, error)
	// Cancel starts to end an agreement and does not wait. If avoid is true, the Master does not choose this
	// node for the replacement. It returns *NotFound if the agreement is unknown or archived, and *Conflict if
	// the cluster is not in state OPERATION.
	Cancel(ctx context.Context, id string, avoid bool) error

	// Trusted returns the sorted file names in the trust store. A name consists of letters, digits, dots,
	// hyphens and underscores, and ends in .pem.
	Trusted(ctx context.Context) ([]string, error)
	// ReadTrusted, WriteTrusted and RemoveTrusted access one file in the trust store. Reading or removing a
	// missing file returns *NotFound. The data to write is a certificate or a public key.
	ReadTrusted(ctx context.Context, name string) ([]byte, error)
	WriteTrusted(ctx context.Context, name string, data []byte) error
	RemoveTrusted(ctx context.Context, name string) error

	// Events returns the event log entries that match selection, ordered by record number. Unless all is true,
	// it omits the entries from before the last unregistration. It returns *BadSelection if selection is
	// invalid.
	Events(ctx context.Context, selection url.Values, all bool) (iter.Seq2[json.Marshaler, error], error)
	// DeleteEvents removes the entries that match selection, and PruneEvents removes the entries from before
	// the last unregistration. Both return the number of removed entries.
	DeleteEvents(ctx context.Context, selection url.Values) (int, error)
	PruneEvents(ctx context.Context) (int, error)
	// InputRefused receives the name of an invalid request field or parameter, for the api_user_input_error
	// event. It must not block.
	InputRefused(input string)

	// Scope returns the permission level of an API key. It must run in constant time.
	Scope(key string) Scope
}

// Scope is a caller's permission level.
type Scope int

// Each scope includes the permissions of the scopes before it.
const (
	Nothing Scope = iota // Nothing grants no access to this API.
	Read                 // Read grants read-only access.
	Global               // Global grants full access.
)

// Seconds is a Unix time in seconds. Zero means that the event has not happened.
type Seconds uint64

// At converts t to Seconds. The zero time becomes 0.
func At(t time.Time) Seconds {
	if t.IsZero() {
		return 0
	}
	return Seconds(max(0, t.Unix()))
}

// BadInput is the error for an invalid body field or query parameter, which Input names. Text must not contain
// values that may be secret.
type BadInput struct{ Input, Text string }

// Error returns e.Text.
func (e *BadInput) Error() string { return e.Text }

// BadSelection is the error for an invalid event log query.
type BadSelection struct{ Text string }

// Error returns e.Text.
func (e *BadSelection) Error() string { return e.Text }

// NotFound is the error for a requested resource that does not exist. Input names the kind of resource.
type NotFound struct{ Input, Text string }

// Error returns e.Text.
func (e *NotFound) Error() string { return e.Text }

// NotRegistered is the error for an operation that requires a registered node.
type NotRegistered struct{}

// Error returns the message that clients receive.
func (*NotRegistered) Error() string { return "the node is not registered" }

// WrongState is the error for an operation that the node's current state does not allow.
type WrongState struct{ Text string }

// Error returns e.Text.
func (e *WrongState) Error() string { return e.Text }

// WrongToken is the error for a token that the cluster rejects. Err gives the reason.
type WrongToken struct{ Err error }

// Error returns the message of e.Err.
func (e *WrongToken) Error() string { return e.Err.Error() }

// Unwrap returns Err.
func (e *WrongToken) Unwrap() error { return e.Err }

// Conflict is the error for a resource that already exists, or for an operation that is currently impossible.
type Conflict struct{ Text string }

// Error returns e.Text.
func (e *Conflict) Error() string { return e.Text }

// Forbidden is the error for an operation that the node's configuration prohibits.
type Forbidden struct{ Input, Text string }

// Error returns e.Text.
func (e *Forbidden) Error() string { return e.Text }
