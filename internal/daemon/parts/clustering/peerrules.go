package clustering

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/daemon/clusternode"
	"github.com/supvisors/supvisors/rules"
)

// A node that starts without valid rules does not know which of its programs the cluster manages. The node queries
// its peers before it autostarts anything, and leaves those programs to the Master.

const (
	// managedPath is the HTTP path at which a node answers a managedQuery.
	managedPath = "/cluster/managed"
	// peerRulesTimeout is how long a node without valid rules waits for its peers. It then autostarts the programs that
	// no answer has named.
	peerRulesTimeout = 10 * time.Second
	// maxManagedBytes limits the size of a managedQuery and of a managedAnswer.
	maxManagedBytes = 8 << 20
)

// managedQuery asks a node which of some groups its rules manage.
type managedQuery struct {
	Groups []string `json:"groups"`
}

type managedAnswer struct {
	Managed []string `json:"managed,omitempty"`
	// HasValidRules is true if the node has rules, and has not lost any to an error.
	HasValidRules bool `json:"valid_rules,omitempty"`
}

// serveManaged answers a managedQuery.
func (c *NodePart) serveManaged(w http.ResponseWriter, r *http.Request) {
	var query managedQuery
	if err := json.NewDecoder(io.LimitReader(r.Body, maxManagedBytes)).Decode(&query); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	files := c.deps.Cluster.Rules
	set := files.Set()
	answer := managedAnswer{HasValidRules: set != nil && !files.LacksValidRules()}
	for _, group := range query.Groups {
		if set.Application(group, rules.Config).Managed {
			answer.Managed = append(answer.Managed, group)
		}
	}
	_ = json.NewEncoder(w).Encode(answer) // An error means that the peer has disconnected.
}

// AutostartGate returns a channel that is closed when the daemon may autostart its programs. It must be called after
// DelayStarts.
func (c *NodePart) AutostartGate() <-chan struct{} {
	if c.deps.Cluster.Rules.LacksValidRules() && c.saved == nil {
		return c.hasAskedPeers
	}
	return c.deps.CaughtUp
}

// Run implements base.Part.
func (c *NodePart) Run(ctx context.Context) {
	select {
	case <-c.deps.CaughtUp: // The node now has all its groups.
	case <-ctx.Done():
		return
	}
	if c.deps.Cluster.Rules.LacksValidRules() {
		c.askPeersForManaged(ctx)
	}
	close(c.hasAskedPeers)
}

// askPeersForManaged records which local groups the peers manage. It returns when a peer with valid rules has answered,
// when all peers have answered, or after peerRulesTimeout.
func (c *NodePart) askPeersForManaged(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, peerRulesTimeout)
	var requests sync.WaitGroup
	defer requests.Wait()
	defer cancel()
	views := c.deps.Cluster.Watch(clusternode.ViewQueue)
	defer views.Close()
	type result struct {
		peer   string
		answer managedAnswer
		err    error
	}
	results := make(chan result)
	isAsked, hasAnswered := map[string]bool{}, map[string]bool{}
	askActivePeers := func() {
		for peer, isActive := range c.deps.Cluster.ActivePeers() {
			if !isActive || isAsked[peer] {
				continue
			}
			isAsked[peer] = true
			requests.Go(func() {
				answer, err := c.askManaged(ctx, peer)
				select {
				case results <- result{peer: peer, answer: answer, err: err}:
				case <-ctx.Done():
				}
			})
		}
	}
	askActivePeers()
	for !haveAllPeersAnswered(c.deps.Cluster.View(), hasAnswered) {
		select {
		case <-views.C:
			askActivePeers()
		case r := <-results:
			if r.err != nil {
				isAsked[r.peer] = false // The next view repeats the request.
				continue
			}
			hasAnswered[r.peer] = true
			for _, group := range r.answer.Managed {
				c.local.managedByPeers.Store(group, true)
			}
			if r.answer.HasValidRules {
				return
			}
		case <-ctx.Done():
			return
		}
	}
}

func haveAllPeersAnswered(v *cluster.View, hasAnswered map[string]bool) bool {
	return v.MembersKnown && !slices.ContainsFunc(v.Instances, func(n *cluster.InstanceView) bool {
		return n != v.Self && n.Availability != cluster.Gone && !hasAnswered[n.Identifier]
	})
}

// askManaged asks one peer which of the local groups it manages.
func (c *NodePart) askManaged(ctx context.Context, peer string) (answer managedAnswer, err error) {
	v := c.deps.Cluster.View()
	if n := v.Instance(peer); n != nil && n.Modes.Protocol == cluster.PreviousProtocol {
		return inferManaged07(v, n)
	}
	var query managedQuery
	for _, group := range c.deps.Supervisor.Active() {
		query.Groups = append(query.Groups, group.Name)
	}
	body, _ := json.Marshal(query) // Encoding this type cannot fail.
	response, err := c.deps.Cluster.Request(ctx, http.MethodPost, peer, managedPath, body)
	if err != nil {
		return answer, err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return answer, errors.New(response.Status)
	}
	err = json.NewDecoder(io.LimitReader(response.Body, maxManagedBytes)).Decode(&answer)
	return answer, err
}
