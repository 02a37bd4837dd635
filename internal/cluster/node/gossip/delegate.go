package gossip

import (
	"bytes"
	"cmp"
	"log/slog"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/memberlist"

	"github.com/supvisors/supvisors/internal/lib/wakeup"
)

// These are the messages in the event loop's inbox. They come from memberlist's callbacks, from probes and
// timers, and from the methods of Membership.
type (
	memberJoined       struct{ member }
	memberUpdated      struct{ member }
	memberDeclaredDead struct{ name string }
	probeResult        struct {
		peer         *peer
		isResponsive bool
	}
	// probeOverdue reports that a peer has not responded to the first pings of a probe.
	probeOverdue struct{ peer *peer }
	// pendingBroadcast wakes the loop because memberlist may have messages to broadcast.
	pendingBroadcast struct{}
	resync           struct{ name string }
	// witnessConfirmed reports that the named peer has responded to a ping from another node.
	witnessConfirmed struct{ name string }
)

// member is a node as memberlist knows it.
type member struct {
	name, addr string
	meta       Meta
	// initialAddr is the address under which memberlist knows the node. It differs from addr after an address change.
	initialAddr string
}

func memberOf(n *memberlist.Node) member {
	meta := decodeMeta(n.Meta)
	return member{name: n.Name, addr: cmp.Or(meta.Addr, n.Address()), meta: meta, initialAddr: n.Address()}
}

// inbox is an unbounded message queue. Its put method never blocks, because memberlist holds its locks during
// callbacks.
type inbox struct {
	mu    sync.Mutex
	queue []any
	// signal holds a token when the queue may be non-empty.
	signal chan struct{}
}

func newInbox() *inbox { return &inbox{signal: make(chan struct{}, 1)} }

func (i *inbox) put(message any) {
	i.mu.Lock()
	i.queue = append(i.queue, message)
	i.mu.Unlock()
	wakeup.Send(i.signal)
}

func (i *inbox) drain() []any {
	i.mu.Lock()
	defer i.mu.Unlock()
	q := i.queue
	i.queue = nil
	return q
}

// eventDelegate implements memberlist.EventDelegate.
type eventDelegate struct {
	self  string
	inbox *inbox
	// countNode adds a node that has joined to the cluster size, which scales the timeouts.
	countNode func(name string)
}

func (d eventDelegate) NotifyJoin(n *memberlist.Node) {
	d.countNode(n.Name)
	d.notify(n, memberJoined{member: memberOf(n)})
}

func (d eventDelegate) NotifyUpdate(n *memberlist.Node) {
	d.notify(n, memberUpdated{member: memberOf(n)})
}
func (d eventDelegate) NotifyLeave(n *memberlist.Node) { d.notify(n, memberDeclaredDead{name: n.Name}) }

func (d eventDelegate) notify(n *memberlist.Node, message any) {
	if n.Name != d.self {
		d.inbox.put(message)
	}
}

// metaDelegate implements memberlist.Delegate. It supplies this node's Meta and receives memberlist's user
// messages.
type metaDelegate struct {
	meta          *atomic.Pointer[[]byte]
	handleMessage func([]byte)
}

func (d metaDelegate) NodeMeta(int) []byte               { return *d.meta.Load() }
func (d metaDelegate) NotifyMsg(data []byte)             { d.handleMessage(data) }
func (d metaDelegate) GetBroadcasts(int, int) [][]byte   { return nil }
func (d metaDelegate) LocalState(bool) []byte            { return nil }
func (d metaDelegate) MergeRemoteState(_ []byte, _ bool) {}

// guardDelegate implements memberlist.AliveDelegate and memberlist.ConflictDelegate. It rejects nodes that may
// not join, and detects other hosts that use this node's name.
type guardDelegate struct {
	self  string
	inbox *inbox
	allow func(name string) bool
	// isRevoked reports whether a node was revoked. Rejecting a revoked node is expected and logs no warning.
	isRevoked func(name string) bool
	log       *slog.Logger
	once      *onceSet
}

// unknownNodeError is the error that rejects a node. Its value is the name of the node.
type unknownNodeError string

func (e unknownNodeError) Error() string { return "node " + string(e) + " is not configured here" }

func (d guardDelegate) NotifyAlive(n *memberlist.Node) error {
	// memberlist panics if its own node is missing from its list, so even a revoked node accepts itself.
	if d.allow(n.Name) || n.Name == d.self {
		return nil
	}
	if !d.isRevoked(n.Name) && d.once.isFirst("stranger", n.Name) {
		d.log.Warn("node refused: it is not configured and there is no discovery; if it belongs to the cluster, "+
			"add it to supvisors_list",
			"node", n.Name, "address", n.Address())
	}
	return unknownNodeError(n.Name)
}

func (d guardDelegate) NotifyConflict(existing, other *memberlist.Node) {
	if existing.Name == d.self {
		d.inbox.put(nameConflict{member: memberOf(other)})
	}
	if d.once.isFirst("conflict", existing.Name, other.Address()) {
		d.log.Warn("two nodes have the same name",
			"node", existing.Name, "address", existing.Address(), "other", other.Address())
	}
}

// memberlistLogWriter forwards memberlist's log lines to slog at debug level, because this package logs its own
// messages for operators. A line above memberlist's debug level indicates a suspicion or a refutation, so the
// writer also requests an immediate broadcast.
type memberlistLogWriter struct {
	log              *slog.Logger
	requestBroadcast func()
}

func (l memberlistLogWriter) Write(p []byte) (int, error) {
	l.log.Debug("memberlist", "text", strings.TrimSpace(string(p)))
	if !bytes.HasPrefix(p, []byte("[DEBUG]")) {
		l.requestBroadcast()
	}
	return len(p), nil
}
