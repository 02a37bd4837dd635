package route

import (
	"crypto/ed25519"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/process/domain"
)

// Table is all that an ingress knows about the cluster. Each table replaces the previous one.
type Table struct {
	// Node is the name of the node of this ingress.
	Node string `json:"node"`
	// IsDrained makes /.well-known/supvisors/up answer with 503. A node that is cut off from all its apps sets it too.
	IsDrained bool `json:"drained,omitempty"`
	// UnservedNames does the same for these host names, whose programs only other nodes serve.
	UnservedNames []string `json:"unserved_names,omitempty"`
	// UnroutedNames lists the host names that belong to an app of this node, but have no route yet. Requests for these
	// names get 503 instead of 404.
	UnroutedNames []string `json:"unrouted_names,omitempty"`
	// HeldRedirects lists the names in redirect_from that serve the app instead of redirecting, because browsers can
	// open these names but cannot yet open the redirect's target.
	HeldRedirects []string `json:"held_redirects,omitempty"`
	// Key identifies this ingress to its peers. Without it, the ingress neither makes nor accepts hops.
	Key   ed25519.PrivateKey `json:"key,omitempty"`
	Peers []Peer             `json:"peers,omitempty"`
	// Programs lists the programs that have a domain. If two apps have the same name, the first one gets it.
	Programs     []Program     `json:"programs,omitempty"`
	Certificates []Certificate `json:"certificates,omitempty"`
	Challenges   []Challenge   `json:"challenges,omitempty"`
}

// ReservedNames returns the names that belong to an app although they may have no route. No wildcard serves them.
func (t Table) ReservedNames() []string { return slices.Concat(t.UnservedNames, t.UnroutedNames) }

// Peer is the ingress of another member of the cluster.
type Peer struct {
	Node string `json:"node"`
	// Address is the HOST:PORT of the node's daemon.
	Address string            `json:"address"`
	Key     ed25519.PublicKey `json:"key"`
	// IsLost ends the requests that this ingress has sent to the node, and takes its replicas out of service.
	IsLost bool `json:"lost,omitempty"`
	// IsSuspected makes the replicas of a node the last choice, because it is silent but not lost yet.
	IsSuspected bool `json:"suspected,omitempty"`
}

// Program is a program that has a domain.
type Program struct {
	App            string        `json:"app"`
	Name           string        `json:"name"`
	RequestTimeout time.Duration `json:"request_timeout"`
	// Entries select this program even while no replica serves them, so that their requests wait. The entries of
	// the replicas select it too.
	Entries []domain.Entry `json:"entries,omitempty"`
	// IsDown is true if all replicas are FATAL or stopped by a user. Requests then do not wait for one.
	IsDown bool `json:"down,omitempty"`
	// IsMoving is true while the app moves with its data. That time does not count towards RequestTimeout.
	IsMoving bool `json:"moving,omitempty"`
	// Replicas lists the RUNNING replicas on all nodes.
	Replicas []Replica `json:"replicas,omitempty"`
}

// AllEntries returns the entries of the program and those of its replicas, with duplicates.
func (p Program) AllEntries() []domain.Entry {
	entries := slices.Clone(p.Entries)
	for _, r := range p.Replicas {
		entries = append(entries, r.Entries...)
	}
	return entries
}

// Replica is a RUNNING replica of a program.
type Replica struct {
	// Name is the namespec of the process, such as "shop:web_0".
	Name string `json:"name"`
	Node string `json:"node"`
	// Port and PID are needed only for replicas on this node. The PID distinguishes a replica that has started
	// again from the one that was drained.
	Port    int `json:"port,omitempty"`
	PID     int `json:"pid,omitempty"`
	Version int `json:"version"`
	// Start is the Unix time at which the process has started. Only the daemon needs it.
	Start float64 `json:"-"`
	// Entries are the entries of the replica's version. If there are none, it serves those of the program.
	Entries   []domain.Entry `json:"entries,omitempty"`
	IsHealthy bool           `json:"healthy,omitempty"`
}

// Certificate is a certificate for HTTPS.
type Certificate struct {
	// Names are the names of the entries that get this certificate. If several certificates have a name,
	// the first one gets it.
	Names []string `json:"names"`
	// PEM holds the chain, with the leaf first, and the private key.
	PEM string `json:"pem"`
}

// Challenge is an HTTP-01 challenge of a certificate authority.
type Challenge struct {
	Name  string `json:"name"`
	Token string `json:"token"`
	// Response is the key authorization, which is served at /.well-known/acme-challenge/TOKEN.
	Response string `json:"response"`
}
