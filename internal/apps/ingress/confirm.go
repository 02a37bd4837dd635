package ingress

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/node/peerconn"
	"github.com/supvisors/supvisors/internal/cluster/settings"
	"github.com/supvisors/supvisors/internal/lib/transit"
	"github.com/supvisors/supvisors/internal/lib/wakeup"
	"github.com/supvisors/supvisors/internal/supervisor"
)

const (
	// routesPath is where a node brings its ingress up to date for a peer. The response is an appliedRoutes.
	routesPath = "/cluster/ingress/routes"
	// confirmTimeout limits how long an ingress that does not respond delays a command.
	confirmTimeout = 5 * time.Second
	// firstConfirmPause is the pause before a peer that lags behind is asked again. It doubles each time.
	firstConfirmPause = 10 * time.Millisecond
	maxAppliedBytes   = 4 << 10
)

// appliedRoutes names a state of the cluster that has reached the ingress of a node.
type appliedRoutes struct {
	Digest string `json:"digest"`
}

// digest summarizes what commands can change about the routes. Nodes that know the same have the same digest, whichever
// apps they serve. It is empty in a cluster without domains.
func (c clusterState) digest() string {
	var facts []string
	add := func(values ...any) { facts = append(facts, fmt.Sprintln(values...)) }
	if c.summary.facts != "" {
		facts = append(facts, c.summary.facts)
	}
	for _, p := range c.webPrograms() {
		add("program", p.Name.String(), p.Definition.Version, c.isDown(p))
		for _, r := range runningReplicas(p) {
			add("replica", r.Name.String(), r.Nick, r.Info.PID)
		}
		for _, secret := range c.Settings.List(p.Name.Group, settings.Secret) { // One of them can be a certificate.
			add("secret", secret.Clock)
		}
	}
	if facts == nil {
		return ""
	}
	for _, node := range c.Instances {
		if node.Ingress != nil && isConnected(c.View, node) {
			add("node", node.Nick, node.Availability == cluster.Draining, node.Ingress.PublicKey)
		}
	}
	slices.Sort(facts)
	return fmt.Sprintf("%x", sha256.Sum256([]byte(strings.Join(facts, ""))))
}

// confirmer delays the end of a command until every reachable ingress has its result.
type confirmer struct {
	deps   *Deps
	router *router

	mu sync.Mutex
	// awaited is the router's revision at the last wait. A command that leaves it unchanged does not wait again.
	awaited uint64
}

// awaitAll waits until the ingress of each connected node has the state that this node knows.
func (c *confirmer) awaitAll(ctx context.Context) {
	state, revision := c.router.observe()
	c.mu.Lock()
	isUnchanged := revision == c.awaited
	c.mu.Unlock()
	if isUnchanged || c.deps.Supervisor.State() != supervisor.Running {
		return
	}
	limited, cancel := transit.WithTimeout(ctx, confirmTimeout)
	defer cancel()
	var peers sync.WaitGroup
	for _, node := range state.Instances {
		if node != state.Self && isConnected(state.View, node) {
			peers.Go(func() { c.awaitPeer(limited, node.Identifier) })
		}
	}
	peers.Wait()
	_ = c.router.sync(limited) // The command has succeeded, and doctor reports an ingress that does not respond.
	if ctx.Err() == nil {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.awaited = revision
	}
}

// awaitPeer returns when a peer agrees with this node, or cannot be asked. Either of them may be the one that lags.
func (c *confirmer) awaitPeer(ctx context.Context, identifier string) {
	for pause := firstConfirmPause; ; pause *= 2 {
		applied, err := c.askPeer(ctx, identifier)
		if err != nil || applied.Digest == c.router.state().digest() {
			return
		}
		if !wakeup.Sleep(ctx, pause) {
			return
		}
	}
}

func (c *confirmer) askPeer(ctx context.Context, identifier string) (appliedRoutes, error) {
	return peerconn.FetchJSON[appliedRoutes](ctx, c.deps.Cluster, identifier, routesPath, nil, maxAppliedBytes)
}

// ServeHTTP serves routesPath.
func (c *confirmer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	ctx, cancel := context.WithTimeout(r.Context(), confirmTimeout)
	defer cancel()
	applied := appliedRoutes{Digest: c.router.state().digest()} // The table that follows is at least as new.
	if err := c.router.sync(ctx); err != nil {
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(applied) // An error means that the peer has stopped waiting.
}
