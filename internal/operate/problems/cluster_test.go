package problems

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/state/history"
)

// A testCluster connects real listers by a network in memory. It needs a synctest bubble.
type testCluster struct {
	t     *testing.T
	nodes []*testNode
	// requests counts requests and connection tests, and scans counts the runs of checks.
	requests, scans atomic.Int64

	mu     sync.Mutex // mu also guards the faults of the nodes.
	master string
	inView []doctor.Problem
}

// A testNode implements network. Its nick is also its identifier.
type testNode struct {
	*lister
	cluster  *testCluster
	exchange *exchange
	nick     string
	views    chan *cluster.View

	own    []doctor.Problem
	losses doctor.Losses
	// lossReason is the result of a connection test if the node is lost, and otherwise nil.
	lossReason              error
	isFrozen, isDiskHanging bool
}

// newTestCluster starts the nodes n0, n1 and so on. The Master is n0, and only n2 requires a login.
func newTestCluster(t *testing.T, size int) *testCluster {
	c := &testCluster{t: t, master: "n0"}
	for i := range size {
		n := &testNode{cluster: c, nick: fmt.Sprint("n", i), views: make(chan *cluster.View, 1)}
		log, err := history.Open(t.TempDir(), history.Limits{}, slog.New(slog.DiscardHandler))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(log.Close)
		log.SetNode(n.nick)
		n.lister = newLister(t.Context(), sources{
			history:       log,
			view:          n.makeView,
			watchViews:    func() (<-chan *cluster.View, func()) { return n.views, func() {} },
			checks:        []check{{cost: cheap, find: n.findOwn}, {cost: costly, find: n.readDisk}},
			requiresLogin: func() bool { return n.nick == "n2" },
			viewProblems:  c.findInView,
		})
		n.exchange = newExchange(n.lister, n)
		c.nodes = append(c.nodes, n)
		go n.Run(t.Context())
	}
	return c
}

// change runs f with the lock. No event announces the change.
func (c *testCluster) change(f func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	f()
}

// changeView is like change, and then sends each node a view.
func (c *testCluster) changeView(f func()) {
	c.change(f)
	for _, n := range c.nodes {
		select {
		case n.views <- n.makeView():
		default:
		}
	}
}

func (c *testCluster) findInView(now time.Time) []doctor.Problem {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(c.inView), func(p doctor.Problem) bool {
		return !p.Until.IsZero() && !p.Until.After(now)
	})
}

// snapshot returns a copy of a node with its current faults.
func (c *testCluster) snapshot(nick string) testNode {
	c.mu.Lock()
	defer c.mu.Unlock()
	return *c.nodes[slices.IndexFunc(c.nodes, func(n *testNode) bool { return n.nick == nick })]
}

// expect compares the merger, the keys and the unknown nodes of a list.
func (c *testCluster) expect(list doctor.List, want string) {
	c.t.Helper()
	words := []string{list.Merger + ":"}
	for _, p := range list.Problems {
		words = append(words, p.Key())
	}
	for _, nick := range list.Unknown {
		words = append(words, nick+"?")
	}
	if got := strings.Join(words, " "); got != want {
		c.t.Fatalf("got the list %q, want %q", got, want)
	}
}

func (n *testNode) makeView() *cluster.View {
	n.cluster.mu.Lock()
	defer n.cluster.mu.Unlock()
	v := &cluster.View{}
	for _, other := range n.cluster.nodes {
		i := &cluster.InstanceView{
			Identity: cluster.Identity{Identifier: other.nick, Nick: other.nick},
			State:    cluster.InstanceRunning,
			Modes:    cluster.Modes{Master: n.cluster.master},
			TickAt:   time.Unix(0, 0),
			Losses:   n.losses[other.nick],
		}
		if other.lossReason != nil {
			i.State, i.DownReason.Kind = cluster.InstanceStopped, cluster.WasLost
		}
		if other == n {
			v.Self = i
		}
		v.Instances = append(v.Instances, i)
	}
	return v
}

func (n *testNode) findOwn(context.Context) []doctor.Problem {
	n.cluster.scans.Add(1)
	return n.cluster.snapshot(n.nick).own
}

func (n *testNode) readDisk(ctx context.Context) []doctor.Problem {
	n.cluster.scans.Add(1)
	if n.cluster.snapshot(n.nick).isDiskHanging {
		<-ctx.Done()
	}
	return nil
}

func (n *testNode) send(ctx context.Context, identifier string, q request) (response, error) {
	n.cluster.requests.Add(1)
	peer := n.cluster.snapshot(identifier)
	if peer.lossReason != nil {
		return response{}, syscall.ECONNREFUSED
	}
	if peer.isFrozen {
		<-ctx.Done()
		return response{}, ctx.Err()
	}
	r, err := peer.exchange.serve(ctx, n.nick, transmit(n.cluster.t, q))
	return transmit(n.cluster.t, r), err
}

func transmit[T any](t *testing.T, sent T) (received T) {
	data, err := json.Marshal(sent)
	if err == nil {
		err = json.Unmarshal(data, &received)
	}
	if err != nil {
		t.Error(err)
	}
	return received
}

func (n *testNode) CheckPeer(ctx context.Context, identifier string) error {
	n.cluster.requests.Add(1)
	peer := n.cluster.snapshot(identifier)
	if peer.isFrozen {
		<-ctx.Done()
	}
	return peer.lossReason
}

func (*testNode) rulesSum() string                              { return "" }
func (*testNode) Builds() (versions, commits map[string]string) { return nil, nil }
