package deploy

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/node"
	"github.com/supvisors/supvisors/internal/cluster/node/peerconn"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/daemon/clusternode"
	"github.com/supvisors/supvisors/internal/lib/secret"
	"github.com/supvisors/supvisors/internal/lib/transit"
)

// These are the HTTP endpoints that nodes call on each other. Only requests are signed in full, so a node
// learns of roll-outs only from requests, and verifies downloaded content by its SHA-256.
const (
	updatePath     = "/cluster/rollout/news"
	statusPath     = "/cluster/rollout/status"
	preflightPath  = "/cluster/rollout/survey"
	beginPath      = "/cluster/rollout/begin"
	contentPath    = "/cluster/rollout/content"
	deltaPath      = "/cluster/rollout/delta"
	presencePath   = "/cluster/rollout/presence"
	countsPath     = "/cluster/rollout/counts"
	soleAccessPath = "/cluster/rollout/sole-access"
	packedPath     = "/cluster/rollout/packed"
	keptPath       = "/cluster/rollout/kept"
	startPath      = "/cluster/rollout/start"
	processesPath  = "/cluster/rollout/processes"
	stepsPath      = "/cluster/rollout/steps"
)

const (
	// peerTimeout is how long a node may take to accept an update or to return its status.
	peerTimeout = transit.MinTimeout
	// The delay between attempts to send an update doubles from firstRetry up to lastRetry.
	firstRetry, lastRetry = 50 * time.Millisecond, 2 * time.Second
)

// peerClient knows the other nodes, and sends requests to them.
type peerClient struct {
	topology
	self    string
	cluster *clusternode.Cluster // cluster is nil for a standalone daemon.
}

// members lists the nodes of the cluster by nickname.
type members struct {
	master   string   // master is "" if the cluster has no Master.
	up, down []string // Neither list includes this node.
	names    []string // names holds the nicknames and stereotypes of all nodes.
}

// isStandalone reports whether the node is outside any cluster, or its cluster can have no other node.
func (c peerClient) isStandalone() bool {
	v := c.view()
	if v == nil || !v.Self.Availability.IsMember() {
		return true
	}
	return len(v.Instances) == 1 && !c.discoversPeers()
}

func (c peerClient) members(v *cluster.View) (m members) {
	self := c.self
	if v == nil || !v.Self.Availability.IsMember() {
		return members{master: self, names: []string{self}}
	}
	if master := v.Master(); master != nil {
		m.master = master.Nick
	}
	for _, i := range v.Instances {
		m.names = append(append(m.names, i.Nick), i.Stereotypes...)
		switch {
		case !isPeer(v, i):
		case isPeerUp(v, i):
			m.up = append(m.up, i.Nick)
		default:
			m.down = append(m.down, i.Nick)
		}
	}
	return m
}

// isPeer reports whether a node is another member of the cluster.
func isPeer(v *cluster.View, i *cluster.InstanceView) bool {
	return i != v.Self && i.Availability != cluster.Gone && i.DownReason.Kind != cluster.WasRevoked && i.NickOwner == ""
}

func isPeerUp(v *cluster.View, i *cluster.InstanceView) bool {
	isResponsive := i.State == cluster.InstanceRunning && !v.CannotAnswer(i)
	return isResponsive || i.State == cluster.InstanceChecked
}

// haveSameMembers reports whether two views certainly agree on the Master and on the peers that are up and down. It
// reads only the nodes that have changed.
func haveSameMembers(a, b *cluster.View) bool {
	isSelfSame := a.Self.Modes.Master == b.Self.Modes.Master && a.Self.Availability == b.Self.Availability &&
		a.Self.Problem == b.Self.Problem
	return isSelfSame && slices.EqualFunc(a.Instances, b.Instances, func(i, j *cluster.InstanceView) bool {
		if i == j {
			return true
		}
		hasSameNames := i.Identifier == j.Identifier && i.Nick == j.Nick
		return hasSameNames && isPeer(a, i) == isPeer(b, j) && isPeerUp(a, i) == isPeerUp(b, j)
	})
}

// identifier returns the Supvisors identifier (the address) of the node with a nickname, or "" if the node is
// unknown.
func (c peerClient) identifier(nick string) string {
	for _, i := range c.view().InstancesWithNick(nick) {
		if i.NickOwner == "" {
			return i.Identifier
		}
	}
	return ""
}

// IsSelf implements peercall.Client.
func (c peerClient) IsSelf(nick string) bool { return nick == c.self }

// RequestPeer implements peercall.Client.
func (c peerClient) RequestPeer(ctx context.Context, method, nick, path string, body []byte) (io.ReadCloser, error) {
	resp, err := c.cluster.Request(ctx, method, c.identifier(nick), path, body)
	switch {
	case err != nil:
		return nil, err
	case resp.StatusCode == http.StatusOK:
		return resp.Body, nil
	case resp.StatusCode == http.StatusForbidden:
		err = node.Forbidden(resp)
	default:
		text, _ := io.ReadAll(io.LimitReader(resp.Body, 200))
		err = fmt.Errorf("it responded with %s: %s", resp.Status, base.OneLine(string(text)))
	}
	resp.Body.Close()
	return nil, err
}

// describeAbsence returns a clause that says why a node has given no result.
func describeAbsence(err error) string {
	if _, isRequestError := errors.AsType[*url.Error](err); isRequestError || errors.Is(err, context.DeadlineExceeded) {
		return describeNoResponse(err)
	}
	return peerconn.Cause(err).Error()
}

// describeNoResponse returns a clause about a failed call to a node. It omits the URL, which means nothing to users.
func describeNoResponse(err error) string {
	if errors.Is(err, context.DeadlineExceeded) {
		return "it does not respond: the request has timed out"
	}
	return "it does not respond: " + secret.StripURL(peerconn.Cause(err)).Error()
}
