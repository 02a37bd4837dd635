package ops

import "github.com/supvisors/supvisors/internal/process"

// Owner describes the lease of a process, and the node that holds it, in the result of ops.owners.
type Owner struct {
	Name  string `xmlrpc:"name"`
	Node  string `xmlrpc:"node"`
	Token int64  `xmlrpc:"token"`
	// Until is the number of seconds until the lease expires, unless it is renewed.
	Until float64 `xmlrpc:"until"`
}

// Namespec returns the full name of the process.
func (o Owner) Namespec() process.Namespec { return process.ParseNamespec(o.Name) }

// Voting is the result of ops.voters. It lists the nodes that vote on leases.
type Voting struct {
	Voters []string `xmlrpc:"voters"`
	// Problem says that this node cannot reach a majority. It is "" if the node can, or if no process needs a
	// lease.
	Problem string `xmlrpc:"problem"`
}
