package device

import (
	"context"
	"net/http"
	"time"
)

// Device is the node that a [Handler] serves. Its methods must be safe for concurrent use, and those that take
// a context may block. If the context is canceled, the method returns, but an operation that has started runs
// to completion.
//
// An app argument identifies an application by its numeric ID in decimal or by its group name. The error types
// of this package select the HTTP response. Any other error counts as a failure of the node.
type Device interface {
	// Health returns the latest results of the node's health checks. It never blocks.
	Health() Health
	// State returns the data for GET /v1/device.
	State(ctx context.Context) (State, error)
	// App returns the data for GET /v1/apps/:appId. Values that look like secrets are included only if secrets
	// is true.
	App(ctx context.Context, app string, secrets bool) (App, error)
	// AppName returns the group name of app. It returns an *UnknownApp error if there is no such application.
	AppName(app string) (string, error)
	// Allows reports whether the allow option of [device] enables an operation: purge, reboot, shutdown,
	// host-config or fleet. The Handler performs these operations only if they are enabled.
	Allows(what string) bool

	// StartApp starts the application's stopped processes on this node and waits until they run.
	StartApp(ctx context.Context, app string) (Containers, error)
	// StopApp stops the application's processes on this node while holding its update lock.
	StopApp(ctx context.Context, app string, force bool) (Containers, error)
	// RestartApp restarts the application's running processes on this node while holding its update lock.
	RestartApp(ctx context.Context, app string, force bool) error
	// Purge empties the application's data directory while its processes are stopped and its update lock is
	// held. It returns *NotPossible if no directory is configured, and *NotFound if the directory does not
	// exist.
	Purge(ctx context.Context, app string, force bool) error
	// Update requests a reload of the configuration and does not wait for it. If cancel is true, an update in
	// progress stops after its current group.
	Update(force, cancel bool)
	// Reboot and Shutdown stop all applications while holding their update locks. The reboot or shutdown itself
	// happens after the method returns.
	Reboot(ctx context.Context, force bool) error
	Shutdown(ctx context.Context, force bool) error

	// Blink makes the node identify itself for 15 seconds.
	Blink()
	// SetProbe turns the reachability probe on or off. The setting lasts until the daemon exits.
	SetProbe(on bool)
	// HostConfig returns the host's network settings. The proxy password is revealed only if secrets is true.
	HostConfig(ctx context.Context, secrets bool) (HostConfig, error)
	// SetHostConfig applies the non-nil fields of change. The Handler has validated them as HostConfigChange
	// describes.
	SetHostConfig(ctx context.Context, change HostConfigChange, force bool) error

	// Scope returns the permissions of an API key, or false if the key is invalid. It must run in constant
	// time.
	Scope(key string) (Scope, bool)
	// RegenerateKey replaces the key of the given scope (the global key or an application's key) and returns
	// the new key.
	RegenerateKey(ctx context.Context, scope Scope) (key string, err error)

	// Resolve returns the nodes that a fleet request addresses: at least one, and exactly one if the target
	// names a node. It returns *NotFound if no node matches, and *BadRequest if a name is ambiguous.
	Resolve(to Target) ([]Node, error)
	// Forward sends a device API request to another node, which passes it to Handler.ServeForwarded with the
	// same scope. It returns *Unreachable if the node is not RUNNING or does not respond.
	Forward(ctx context.Context, node Node, scope Scope, r Request) (Answer, error)
}

// Services is an optional interface for a [Device] that can control single processes. If the Device does not
// implement it, the per-service routes respond with status 501.
type Services interface {
	// StartService starts one process of an application on this node and waits until it runs.
	StartService(ctx context.Context, app, service string) error
	// StopService and RestartService stop or restart one process while holding the application's update lock.
	StopService(ctx context.Context, app, service string, force bool) error
	RestartService(ctx context.Context, app, service string, force bool) error
}

// Placer is an optional interface for a [Device] in a cluster that chooses one node for each process of a
// managed application.
type Placer interface {
	// Placed returns the identifiers of the nodes that run an application, or one of its services. The result
	// managed is false if every node runs its own copy of the application.
	Placed(app, service string) (on []string, managed bool)
	// Place asks the cluster to start those processes of a managed application, or the one service, that are
	// not running on any node. It waits until they run.
	Place(ctx context.Context, app, service string) error
}

// Scope holds a caller's permissions: full access, read-only access, or access to one application.
type Scope struct {
	Global bool   `json:"Global"`
	Read   bool   `json:"Read"`
	App    string `json:"App"` // App is the group name for an application key, and otherwise empty.
	// Keyless marks a local caller that is trusted without a key (trust_loopback or a Unix socket). Such a
	// caller never receives secrets.
	Keyless bool `json:"Keyless"`
}

// Health holds the results of the node's five health checks.
type Health struct{ Checks []Check }

// Check is the result of one health check.
type Check struct {
	Name   string // Name is loop, update, report, collector or store.
	OK     bool
	Detail string
	Age    time.Duration // Age is the age of the data that the check examined.
}

// Healthy reports whether all checks passed.
func (h Health) Healthy() bool {
	for _, c := range h.Checks {
		if !c.OK {
			return false
		}
	}
	return true
}

// State describes the node and its applications.
type State struct {
	APIPort          int
	IPAddresses      []string // IPAddresses lists the IPv4 addresses, without loopback.
	MACAddresses     []string
	Commit           string // Commit is a hash of the effective configuration, as 40 hex digits.
	Status           string // Status is Idle, Starting, Stopping or Installing.
	OSVersion        string
	Version          string // Version is the daemon's version.
	UpdatePending    bool
	UpdateDownloaded bool
	UpdateFailed     bool
	UUID             string // UUID identifies the node with 32 hex digits.
	DeviceID         int
	Name             string
	Identifier       string
	FSMState         string // FSMState is the Supvisors cluster state, or "" without a cluster.
	Apps             []AppState
	Arch             string // Arch is balena's architecture name: amd64, aarch64, armv7hf or i386.
	Type             string // Type is the hardware type.
	Probing          bool   // Probing reports whether the reachability probe is on.
	Connected        bool   // Connected reports whether the last probe reached a peer.
}

// AppState summarizes one application in a [State].
type AppState struct {
	ID     int
	Name   string
	Status string
}

// App describes an application on this node.
type App struct {
	AppState
	Commit   string
	Services []Service // Services is sorted by process priority.
	UUID     string    // UUID has 32 hex digits and is the same on all nodes.
	Release  int       // Release is a numeric ID for Commit.
}

// Service describes one process of an application.
type Service struct {
	Name        string
	Status      string
	ContainerID string // ContainerID has 64 hex digits and changes with each start of the process.
	ImageID     string // ImageID is the absolute path of the executable.
	PID         int
	Env         map[string]string // Env holds the configured and injected variables, except private ones.
	ID          int               // ID identifies the service within its application on all nodes.
	Started     time.Time         // Started is zero if the process was never started.
}

// Containers lists the processes that a start or stop operation affected.
type Containers struct {
	First string            // First is the container ID of the first process in priority order.
	IDs   map[string]string // IDs maps process names to container IDs.
	// Elsewhere maps each process that was skipped, because it runs on another node, to that node's identifier.
	Elsewhere map[string]string
}

// HostConfig holds the host's network settings.
type HostConfig struct {
	Hostname string
	Proxy    *Proxy // Proxy is nil if no proxy is configured.
}

// Proxy holds the settings of the host's outbound network proxy.
type Proxy struct {
	Type     string // Type is socks4, socks5, http-connect or http-relay.
	IP       string
	Port     int
	Login    string
	Password string
	NoProxy  []string
}

// HostConfigChange is the change that PATCH /v1/device/host-config requests. A nil field leaves the setting
// unchanged. An empty Hostname, or a Proxy without a Type, restores the default.
//
// Any other Hostname is valid according to RFC 1123. Any other Proxy is complete, has a known Type, and has an
// address or host name as its IP. Its strings contain no control characters, quotes or backslashes, and its
// NoProxy entries contain no spaces.
type HostConfigChange struct {
	Hostname *string
	Proxy    *Proxy
}

// Target selects the nodes for a fleet request. If UUID, DeviceID or Identifier is set, the target is the one
// node that matches all of those set, and that node must have App if App is set too. Otherwise the target is
// every node that has App.
type Target struct {
	UUID       string
	DeviceID   int    // DeviceID is 0 if it is not set.
	Identifier string // Identifier is a node's identifier or nickname.
	App        string
}

// Node identifies one node of the fleet.
type Node struct {
	UUID       string
	DeviceID   int
	Identifier string
	Local      bool // Local marks this node, for which Device.Forward is not called.
}

// Request is a device API request that is forwarded to another node.
type Request struct {
	Method string
	Path   string // Path is the URL-escaped path, such as "/v1/device" or "/ping".
	Query  string // Query is the raw query with the API key removed.
	Body   []byte // Body is JSON, or nil if the request has no body.
}

// Answer is a node's HTTP response to a forwarded [Request].
type Answer struct {
	Status int
	Header http.Header
	Body   []byte
}

// Locked is the error for an operation that is blocked because an application holds its update lock.
type Locked struct{ Text string }

// Error returns e.Text with the prefix "Updates are locked: ".
func (e *Locked) Error() string { return "Updates are locked: " + e.Text }

// UnknownApp is the error for an application that does not exist on this node.
type UnknownApp struct{ App string }

// Error returns a message that names the application.
func (e *UnknownApp) Error() string { return "App not found: " + e.App }

// NotFound is the error for a requested resource that does not exist.
type NotFound struct{ Text string }

// Error returns e.Text.
func (e *NotFound) Error() string { return e.Text }

// NotAllowed is the error for a disabled operation. Its field names the operation as in the allow option of
// [device].
type NotAllowed struct{ What string }

// Error returns a message that explains how to enable the operation.
func (e *NotAllowed) Error() string {
	return e.What + " is disabled on this node; add it to allow in [device]"
}

// NotPossible is the error for an operation that is allowed but that this node cannot perform.
type NotPossible struct{ Text string }

// Error returns e.Text.
func (e *NotPossible) Error() string { return e.Text }

// BadRequest is the error for an invalid request.
type BadRequest struct{ Text string }

// Error returns e.Text.
func (e *BadRequest) Error() string { return e.Text }

// Unreachable is the error for a node of the fleet that does not respond, or does not respond in time.
type Unreachable struct {
	Text    string
	Timeout bool
}

// Error returns e.Text.
func (e *Unreachable) Error() string { return e.Text }
