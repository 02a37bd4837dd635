package control

import (
	"net/netip"
	"time"

	"github.com/supvisors/supvisors/internal/apps/ingress/route"
)

// Command is the hidden first argument that makes the daemon's binary run as an ingress. The standard input of that
// process is its first control connection.
const Command = "ingress-process"

// IdleGrace is how long an ingress with a successor keeps its idle connections after it has retired.
const IdleGrace = 5 * time.Second

// RetireTimeout returns the longest time that an ingress with this table lives after it has retired.
func RetireTimeout(table *route.Table) time.Duration {
	longest := IdleGrace + time.Second
	for _, p := range table.Programs {
		longest = max(longest, p.RequestTimeout)
	}
	return longest
}

// An Op selects what a Request does.
type Op string

// These are the operations of an ingress.
const (
	// Start is the first request. The ingress drops its privileges and applies Request.Settings.
	Start Op = "start"
	// AcceptDaemons passes the listening Unix socket at which later daemons connect, and an O_PATH descriptor of its
	// file. An ingress without a daemon retires if that file is gone, because no daemon could find it any more.
	AcceptDaemons Op = "accept_daemons"
	// SetTable replaces the routes with Request.Table.
	SetTable Op = "set_table"
	// SetPorts replaces the listening sockets. Request.Schemes has the scheme of each.
	SetPorts Op = "set_ports"
	// GetPorts returns the listening sockets. Response.Schemes has the scheme of each.
	GetPorts Op = "get_ports"
	// ServeHop passes a connection from the ingress of another node.
	ServeHop Op = "serve_hop"
	// Drain returns when Request.Replica has no open requests, or when it is cancelled.
	Drain Op = "drain"
	// Report returns Response.IsRetired. With Request.TakesCounts, it returns the counts since the last such request.
	Report Op = "report"
	// ReadLog waits for lines of the access log. It returns none when no more will follow.
	ReadLog Op = "read_log"
	// Retire returns when the ingress has closed its ports. The ingress then finishes its requests.
	Retire Op = "retire"
	// AwaitEnd returns when a retired ingress has finished its requests.
	AwaitEnd Op = "await_end"
	// Cancel abandons the request with the same ID. It has no response of its own.
	Cancel Op = "cancel"
)

// A Scheme names one of the two public ports, like its option in [ingress].
type Scheme string

// These are the schemes.
const (
	HTTP  Scheme = "http"
	HTTPS Scheme = "https"
)

// A Request is a message from the daemon.
type Request struct {
	ID          uint64       `json:"id"`
	Op          Op           `json:"op"`
	Settings    *Settings    `json:"settings,omitempty"`
	Table       *route.Table `json:"table,omitempty"`
	Schemes     []Scheme     `json:"schemes,omitempty"`
	Replica     string       `json:"replica,omitempty"`
	TakesCounts bool         `json:"takes_counts,omitempty"`
	// HasSuccessor makes Retire give idle clients some time to move to the next ingress.
	HasSuccessor bool `json:"has_successor,omitempty"`
}

// Settings holds the values that are fixed for the life of an ingress.
type Settings struct {
	// UID and GID are the account to which an ingress switches if it was started as root.
	UID            int            `json:"uid"`
	GID            int            `json:"gid"`
	HasHTTPS       bool           `json:"has_https"`
	HasAccessLog   bool           `json:"has_access_log"`
	TrustedProxies []netip.Prefix `json:"trusted_proxies,omitempty"`
}

// A Response is a message from the ingress.
type Response struct {
	ID        uint64       `json:"id"`
	Error     string       `json:"error,omitempty"`
	Schemes   []Scheme     `json:"schemes,omitempty"`
	Counts    route.Counts `json:"counts,omitzero"`
	IsRetired bool         `json:"is_retired,omitempty"`
	// Log holds whole lines of the access log. DroppedLines counts those for which the ingress had no room.
	Log          []byte `json:"log,omitempty"`
	DroppedLines int    `json:"dropped_lines,omitempty"`
}
