package ops

import (
	"context"
	"errors"
	"time"

	"github.com/supvisors/supvisors/internal/lib/transit"
	"github.com/supvisors/supvisors/rpc"
)

// SurveyTimeout is how long an overview waits for the figures of a node. After that, it shows them as unknown.
const SurveyTimeout = 3 * time.Second

// A Node is a member of the cluster in the result of ops.nodes. A value that is not known is nil or "".
type Node struct {
	Name      string `xmlrpc:"name"`
	State     string `xmlrpc:"state"`
	IsMaster  bool   `xmlrpc:"master"`
	IsDrained bool   `xmlrpc:"drained"`
	// Reason says why the node is down, or why some of its values are not known.
	Reason   string `xmlrpc:"reason"`
	Replicas *int   `xmlrpc:"replicas,omitempty"`
	// Managed counts the managed processes that are up.
	Managed *int `xmlrpc:"managed,omitempty"`
	// StoreError says why the node does not store counts, stops and secrets. It is normally empty.
	StoreError string `xmlrpc:"store_error,omitempty"`
	// IsReachedByMaster is true if the responding node has lost its link to the described node, but the Master has not.
	IsReachedByMaster bool `xmlrpc:"reached_by_master,omitempty"`
	HostInfo
}

// HostInfo is the result of ops.host. Sizes are in bytes, and are floats because XML-RPC integers end at 2 GB.
type HostInfo struct {
	Version    string   `xmlrpc:"version,omitempty"`
	Commit     string   `xmlrpc:"commit,omitempty"`
	FreeMemory *float64 `xmlrpc:"free_memory,omitempty"`
	FreeDisk   *float64 `xmlrpc:"free_disk,omitempty"`
	// HasUnsavedTokens is true while a change to the tokens is only in memory.
	HasUnsavedTokens bool `xmlrpc:"unsaved_tokens,omitempty"`
}

// Survey runs fetch, which asks the node for its HostInfo, and records a failure in n. A node that does not respond
// gets the state UNKNOWN, because the cluster takes longer to notice a loss.
func (n *Node) Survey(ctx context.Context, fetch func(context.Context) error) {
	ctx, cancel := transit.WithTimeout(ctx, SurveyTimeout)
	defer cancel()
	err := fetch(ctx)
	if fault, ok := errors.AsType[*rpc.Fault](err); ok {
		n.Reason = fault.Text
	} else if err != nil {
		n.State, n.Replicas, n.Managed = "UNKNOWN", nil, nil
		n.Reason = "it does not respond"
		if ctx.Err() == nil {
			n.Reason += ": " + err.Error()
		}
	}
}

// ImageInfo is the result of ops.info. It describes the executable that the daemon is running.
type ImageInfo struct {
	Version string `xmlrpc:"version"`
	Commit  string `xmlrpc:"commit"`
	Path    string `xmlrpc:"path"`
	// Since is the Unix time at which the daemon began to run this executable.
	Since     float64 `xmlrpc:"since"`
	Upgrades  int     `xmlrpc:"upgrades"`
	LastError string  `xmlrpc:"last_error"`
	// Rules is a fingerprint that is equal on nodes with the same rules files.
	Rules string `xmlrpc:"rules"`
}
