package notify

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/clusternode"
	"github.com/supvisors/supvisors/internal/lib/secret"
	"github.com/supvisors/supvisors/internal/lib/wakeup"
	"github.com/supvisors/supvisors/internal/process"
)

// stagedList is a list of problems that a test sets.
type stagedList struct {
	isUsed atomic.Bool

	mu   sync.Mutex
	list doctor.List
	// next, unless nil, has the problems that the next call of Refresh finds.
	next     []doctor.Problem
	watchers []chan struct{}
}

func (l *stagedList) set(list doctor.List) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.list = list
	l.list.Time = time.Now()
	for _, c := range l.watchers {
		wakeup.Send(c)
	}
}

// setNext changes the problems without a round in the background, which can take long on a busy host.
func (l *stagedList) setNext(problems ...doctor.Problem) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.next = problems
}

func (l *stagedList) Refresh(context.Context) doctor.List {
	l.mu.Lock()
	if l.next != nil {
		l.list.Problems, l.next = l.next, nil
	}
	l.list.Time = time.Now()
	l.mu.Unlock()
	return l.Latest()
}

func (l *stagedList) Latest() doctor.List {
	l.isUsed.Store(true)
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.list
}

func (l *stagedList) Watch() (<-chan struct{}, func()) {
	l.isUsed.Store(true)
	l.mu.Lock()
	defer l.mu.Unlock()
	c := make(chan struct{}, 1)
	wakeup.Send(c)
	l.watchers = append(l.watchers, c)
	return c, func() {}
}

// A stage runs the parts of the nodes n1, n2 and n3 in a synctest bubble. Their app shop has the program web.
type stage struct {
	t     *testing.T
	nodes map[string]*stagedNode

	mu sync.Mutex
	conditions
	messages []message
}

// conditions are the facts of a stage that a test can change.
type conditions struct {
	master string
	// cutOff is a node that reaches no other, and offline one that does not reach the receiver.
	cutOff, offline string
	isDeploying     bool
	// stalledUntil is the time until which no request reaches a node.
	stalledUntil time.Time
	// isStranded is true if no node can take the replica web_1.
	isStranded bool
	// isRemoved is true if the program has left the view.
	isRemoved bool
	// isHealing is true if the link of the node cutOff has returned, but the nodes have not admitted each other yet.
	isHealing bool
	// staleLookups, unless nil, makes the first check of each peer fail, like an ARP lookup that began during the cut.
	staleLookups *sync.Map
	// isDark is true if no node reaches another or the receiver.
	isDark bool
	// startedAt is when the daemons have started, and admittedAt the time of the last change.
	startedAt, admittedAt time.Time
	// outsider is a node that was removed or excluded.
	outsider string
}

type stagedNode struct {
	*node
	clusternode.Topology
	stage *stage
	nick  string
	list  stagedList
	part  atomic.Pointer[Part]
	stop  func()
}

var stagedNicks = []string{"n1", "n2", "n3"}

// onStage runs a test in which n1 is the Master, and all nodes have the same receiver.
func onStage(t *testing.T, test func(*stage)) {
	synctest.Test(t, func(t *testing.T) {
		s := &stage{t: t, nodes: map[string]*stagedNode{}, conditions: conditions{master: "n1"}}
		useTransport(t, s.receive)
		for _, nick := range stagedNicks {
			n := &stagedNode{node: newNode(t, ""), Topology: clusternode.NewTopology(nil), stage: s, nick: nick}
			n.stop = func() {}
			n.history.SetNode(nick)
			s.nodes[nick] = n
		}
		for _, n := range s.nodes {
			n.restart(defaultSection("chat"))
			defer func() { n.stop() }()
		}
		s.list()
		test(s)
	})
}

func defaultSection(host string) config.Notify {
	return config.Notify{
		Name:            "ops",
		URL:             secret.URL("http://" + host + ".invalid"),
		FollowsProblems: true,
		When:            []string{config.NotifyFatal, config.NotifyRolloutFailed},
		Gather:          time.Second,
	}
}

func (s *stage) receive(w http.ResponseWriter, r *http.Request) {
	var m message
	json.NewDecoder(r.Body).Decode(&m)
	time.Sleep(100 * time.Millisecond) // Nodes that do not take turns overlap here.
	s.mu.Lock()
	defer s.mu.Unlock()
	if m.Node == s.offline || s.isDark {
		w.WriteHeader(http.StatusBadGateway)
		return
	}
	s.messages = append(s.messages, m)
}

func (s *stage) change(to conditions) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.conditions = to
	s.admittedAt = time.Now()
}

func (s *stage) current() conditions {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.conditions
}

// list gives all nodes the same problems.
func (s *stage) list(problems ...doctor.Problem) {
	for _, n := range s.nodes {
		n.list.set(doctor.List{Problems: problems})
	}
}

// expect lets time pass, and checks the status and key of the events that arrive meanwhile.
func (s *stage) expect(d time.Duration, want ...string) []message {
	s.t.Helper()
	time.Sleep(d)
	s.mu.Lock()
	defer s.mu.Unlock()
	messages := s.messages
	s.messages = nil
	var got []string
	for _, m := range messages {
		for _, e := range m.Events {
			got = append(got, e.Problem.Status+" "+e.Problem.Key)
		}
	}
	slices.Sort(got)
	if !slices.Equal(got, want) {
		s.t.Fatalf("got %q, want %q", strings.Join(got, ", "), strings.Join(want, ", "))
	}
	return messages
}

// countEvents returns how many events have arrived since the last call of expect.
func (s *stage) countEvents() (count int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, m := range s.messages {
		count += len(m.Events)
	}
	return count
}

func (n *stagedNode) restart(section config.Notify) {
	n.stop()
	p := newBubblePart(n.node, section)
	p.topology, p.peers, p.connect = n, n, n.connect
	p.deps.ProblemList, p.deps.Scheduler = &n.list, stagedScheduler{node: n}
	n.part.Store(p)
	n.stop = runInBubble(n.stage.t, p)
}

func (n *stagedNode) reaches(nick string) bool {
	now := n.stage.current()
	if now.isDark {
		return nick == n.nick
	}
	return (now.cutOff == nick) == (now.cutOff == n.nick)
}

func (n *stagedNode) View() *cluster.View {
	now := n.stage.current()
	view := &cluster.View{Programs: []*cluster.ProgramView{{
		Name:         process.ParseNamespec("shop:web"),
		IsRollingOut: now.isDeploying,
		Replicas: []cluster.ReplicaView{
			{Name: process.ParseNamespec("shop:web_0")},
			{Name: process.ParseNamespec("shop:web_1")},
		},
	}}}
	if now.isStranded {
		view.Programs[0].Replicas[1].Progress = cluster.ReplicaStuck
	}
	if now.isRemoved {
		view.Programs = nil
	}
	for _, name := range []string{"db", "new", "old"} {
		app := &cluster.ApplicationView{Name: name}
		app.Rules.Managed = true
		view.Applications = append(view.Applications, app)
	}
	for _, nick := range stagedNicks {
		i := &cluster.InstanceView{Identity: cluster.Identity{Identifier: nick, Nick: nick}, State: cluster.InstanceRunning}
		i.TickAt, i.AdmittedAt = now.startedAt, now.admittedAt
		if nick == now.outsider {
			i.Availability = cluster.Withdrawn
		}
		if !n.reaches(nick) {
			i.State, i.DownReason.Kind = cluster.InstanceStopped, cluster.WasLost
		}
		view.Instances = append(view.Instances, i)
	}
	view.Self = view.Instance(n.nick)
	view.Self.Modes.Master = now.master
	if now.cutOff == n.nick {
		view.Self.Modes.Master = n.nick
	}
	return view
}

func (n *stagedNode) Request(ctx context.Context, method, nick, path string, body []byte) (*http.Response, error) {
	if !n.reaches(nick) {
		return nil, errors.New("no route to host")
	}
	if stall := time.Until(n.stage.current().stalledUntil); stall > 0 && !wakeup.Sleep(ctx, stall) {
		return nil, ctx.Err()
	}
	serve := n.stage.nodes[nick].part.Load().servePeer
	return handlerTransport(serve).RoundTrip(httptest.NewRequest(method, path, bytes.NewReader(body)))
}

func (n *stagedNode) CheckPeer(_ context.Context, nick string) error {
	if lookups := n.stage.current().staleLookups; lookups != nil {
		if _, hasFailed := lookups.LoadOrStore(nick, true); !hasFailed {
			return syscall.EHOSTUNREACH
		}
	}
	if !n.reaches(nick) && !n.stage.current().isHealing {
		return errors.New("no route to host")
	}
	return nil
}

func (n *stagedNode) connect(context.Context, secret.URL, time.Duration) error {
	if now := n.stage.current(); now.offline == n.nick || now.isDark {
		return errors.New("no route to host")
	}
	return nil
}

type stagedScheduler struct {
	noReplicas
	node *stagedNode
}

func (s stagedScheduler) View() *cluster.View { return s.node.View() }
