package apitest

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/node"
	"github.com/supvisors/supvisors/internal/intent"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/event"
	"github.com/supvisors/supvisors/rules"
)

// Cluster is an api.Cluster of three real cluster cores, n1 to n3, that exchange messages without delay. The
// tests call the methods of n1. The simulated time advances only when a core waits for something.
type Cluster struct {
	t     *testing.T
	clock node.Clock

	mu      sync.Mutex
	now     time.Time
	nodes   []*fakeNode
	queue   []func()
	asked   uint64
	replies map[uint64]cluster.Reply
	// logs holds the log messages of n1.
	logs []string
	// Ended has one entry for each End effect of n1. The entry is true for a restart.
	Ended []bool
	// Seen is called with each new cluster view of n1. It may be nil.
	Seen func(*cluster.View)
}

type fakeNode struct {
	id    cluster.Identity
	core  *cluster.Core
	epoch string
	// known is true once the node has joined, so that the other nodes receive its updates.
	known bool
	procs map[process.Namespec]*cluster.ProcessInfo
	ticks int
	// local carries out orders for n1 when it has a real Supervisor.
	local func(cluster.Order) error
}

// Options returns the options of the core of the first node.
func Options(t *testing.T) cluster.Config {
	t.Helper()
	set, problems := rules.Parse("rules.xml", []byte(sampleRules))
	for _, p := range problems {
		t.Fatal(p)
	}
	c := cluster.Config{
		Core:         []string{"n1", "back", "n2"},
		SyncTimeout:  15 * time.Second,
		Conciliation: rules.ConciliationUser,
		Rules:        set,
	}
	c.Sync[rules.SyncStrict] = true
	for i, stereotype := range []string{"front", "back", "back"} {
		nick := fmt.Sprintf("n%d", i+1)
		c.Instances = append(c.Instances, cluster.Identity{
			Identifier:  nick + ".test:6000" + nick[1:],
			Nick:        nick,
			Host:        nick + ".test",
			Port:        60001 + i,
			Stereotypes: []string{stereotype},
			Machine:     nick,
			Network: &cluster.Network{
				MachineID: "01:02:03:04:05:0" + nick[1:],
				FQDN:      nick + ".test",
				Addresses: map[string]cluster.Address{
					"eth0": {HostName: nick, Aliases: []string{}, IPv4: []string{"10.0.0." + nick[1:]},
						NIC: cluster.NIC{Name: "eth0", Address: "10.0.0." + nick[1:], Netmask: "255.255.255.0"}}},
			},
		})
	}
	c.Self = c.Instances[0].Identifier
	return c
}

// NewCluster returns a cluster whose nodes have not yet discovered each other. programs returns the
// processes of a node.
func NewCluster(
	t *testing.T, options cluster.Config, programs func(nick string) []cluster.ProcessInfo,
) *Cluster {
	f := &Cluster{t: t, clock: node.NewClock(), now: time.Now(), replies: map[uint64]cluster.Reply{}}
	for _, id := range options.Instances {
		o := options
		o.Self, o.Epoch, o.Processes = id.Identifier, "run of "+id.Nick, programs(id.Nick)
		n := &fakeNode{
			id:    id,
			epoch: o.Epoch,
			core:  cluster.New(f.now, o),
			procs: map[process.Namespec]*cluster.ProcessInfo{},
		}
		for _, info := range o.Processes {
			n.procs[info.Namespec()] = &info
		}
		f.nodes = append(f.nodes, n)
	}
	f.Tick()
	return f
}

// Meet makes the named nodes discover each other.
func (f *Cluster) Meet(nicks ...string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, a := range f.nodes {
		if slices.Contains(nicks, a.id.Nick) {
			a.known = true
		}
	}
	for _, a := range f.nodes {
		for _, b := range f.nodes {
			if a != b && a.known && b.known {
				f.step(a, cluster.PeerJoined{Identity: b.id})
				f.step(a, cluster.PeerReport{Report: b.core.Report()})
			}
		}
	}
	f.drain()
}

// Operate brings the cluster into OPERATION.
func (f *Cluster) Operate() *Cluster {
	f.Meet("n1", "n2", "n3")
	for range 20 {
		f.Tick()
		if f.View().Self.Modes.State == cluster.Operation {
			return f
		}
	}
	f.t.Fatalf("the cluster stays in %s: %v", f.View().Self.Modes.State, f.logs)
	return nil
}

// Tick lets 5 seconds pass.
func (f *Cluster) Tick() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.passTime()
}

func (f *Cluster) passTime() {
	for range 5 {
		f.now = f.now.Add(time.Second)
		for _, n := range f.nodes {
			if n.ticks > 0 {
				f.step(n, cluster.Timer{})
			}
		}
		f.drain()
	}
	for _, n := range f.nodes {
		n.ticks++
		f.step(n, cluster.LocalTick{Tick: cluster.Tick{
			Counter: n.ticks,
			Wall:    node.Wall(f.now),
			Mono:    f.clock.Mono(f.now),
		}})
	}
	f.drain()
}

// drain delivers queued messages until none is left. The caller must hold f.mu.
func (f *Cluster) drain() {
	for len(f.queue) > 0 {
		next := f.queue[0]
		f.queue = f.queue[1:]
		next()
	}
}

func (f *Cluster) step(n *fakeNode, ev cluster.Event) {
	effects := n.core.Step(f.now, ev)
	if n == f.nodes[0] && f.Seen != nil {
		f.Seen(n.core.View())
	}
	for _, e := range effects {
		f.carryOut(n, e)
	}
}

func (f *Cluster) carryOut(n *fakeNode, e cluster.Effect) {
	switch e := e.(type) {
	case cluster.Share:
		for _, peer := range f.nodes {
			if peer != n && n.known && peer.known {
				f.queue = append(f.queue, func() {
					f.step(peer, cluster.PeerDelta{
						Identifier: n.id.Identifier,
						Epoch:      n.epoch,
						Seq:        e.Seq,
						Delta:      e.Delta,
					})
				})
			}
		}
	case cluster.Resync:
		f.t.Errorf("%s has lost track of %s", n.id.Nick, e.Identifier)
	case cluster.Send:
		for _, to := range f.nodes {
			if to.id.Identifier == e.Order.To {
				f.queue = append(f.queue, func() { f.step(to, cluster.OrderReceived{Order: e.Order}) })
			}
		}
	case cluster.Execute:
		f.execute(n, e.Order)
	case cluster.Refuse:
		f.t.Errorf("%s refuses an order: %s", n.id.Nick, e.Reason)
	case cluster.Reply:
		f.replies[e.ID] = e
	case cluster.End:
		if n == f.nodes[0] {
			f.Ended = append(f.Ended, e.Restart)
		}
	case cluster.Log:
		if n == f.nodes[0] {
			f.logs = append(f.logs, e.Message)
		}
	}
}

// execute carries out a start or stop command on a node without delay.
func (f *Cluster) execute(n *fakeNode, o cluster.Order) {
	if n.local != nil {
		// A real node also runs the command on its own goroutine, and reports the outcome through events.
		go n.local(o)
		return
	}
	info := n.procs[o.Namespec]
	states := []process.State{process.Stopping, process.Stopped}
	if o.Action == cluster.StartProcess {
		info.ExtraArgs, states = o.ExtraArgs, []process.State{process.Starting, process.Running}
	}
	for _, state := range states {
		f.queue = append(f.queue, func() { f.change(n, info, state) })
	}
}

// change puts a process of a node into a state.
func (f *Cluster) change(n *fakeNode, info *cluster.ProcessInfo, state process.State) {
	info.State, info.Now, info.NowMono = state, node.Wall(f.now), f.clock.Mono(f.now)
	switch state {
	case process.Starting:
		info.PID, info.Start, info.StartMono, info.Expected = 1000, info.Now, info.NowMono, true
	case process.Stopped, process.Backoff, process.Exited, process.Fatal:
		info.PID, info.Stop, info.StopMono = 0, info.Now, info.NowMono
	}
	f.step(n, cluster.LocalProcess{Info: *info})
}

// findNode returns the node with a nick, which must exist.
func (f *Cluster) findNode(nick string) *fakeNode {
	return f.nodes[slices.IndexFunc(f.nodes, func(n *fakeNode) bool { return n.id.Nick == nick })]
}

// Now returns the simulated time.
func (f *Cluster) Now() time.Time { return f.now }

// Ticks returns the number of ticks that a node has had.
func (f *Cluster) Ticks(nick string) int { return f.findNode(nick).ticks }

// Process returns the state of a process on a node. If the caller changes it, the cluster learns of the change with
// the next state of the process, or from an event that the caller passes to Step.
func (f *Cluster) Process(nick, namespec string) *cluster.ProcessInfo {
	return f.findNode(nick).procs[process.ParseNamespec(namespec)]
}

// Step passes an event to the core of a node, and delivers the resulting messages.
func (f *Cluster) Step(nick string, ev cluster.Event) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.step(f.findNode(nick), ev)
	f.drain()
}

// Set changes the state of a process on a node, without a request from the cluster.
func (f *Cluster) Set(nick, namespec string, states ...process.State) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, n := range f.nodes {
		if n.id.Nick == nick {
			for _, state := range states {
				f.change(n, n.procs[process.ParseNamespec(namespec)], state)
				f.drain()
			}
		}
	}
}

// View implements api.Cluster.
func (f *Cluster) View() *cluster.View {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.nodes[0].core.View()
}

// Clock implements api.Cluster.
func (f *Cluster) Clock() node.Clock { return f.clock }

// Request implements api.Cluster. It always fails.
func (f *Cluster) Request(context.Context, string, string, string, []byte) (*http.Response, error) {
	return nil, errors.New("there are no peers")
}

// Call implements api.Cluster. It always fails.
func (f *Cluster) Call(context.Context, string, string, ...any) (any, error) {
	return nil, errors.New("there are no peers")
}

// ReadRules implements api.Cluster. It reports that n2 rejects the rules.
func (f *Cluster) ReadRules(context.Context) error {
	return errors.New("n2: rules.xml:3: no such element")
}

// Ask implements api.Cluster. It advances the simulated time until the request has a response.
func (f *Cluster) Ask(ctx context.Context, r cluster.Request) (any, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.asked++
	id := f.asked
	f.step(f.nodes[0], cluster.ClientRequest{ID: id, Request: r})
	for range 100 {
		f.drain()
		if reply, ok := f.replies[id]; ok {
			return reply.Result, reply.Err
		}
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		f.passTime()
	}
	return nil, errors.New("no answer")
}

// heard forwards an event from the real Supervisor to the cluster core of n1.
func (f *Cluster) heard(ev event.Event) {
	f.mu.Lock()
	defer f.mu.Unlock()
	var info process.Info
	switch ev := ev.(type) {
	case event.StateChanged:
		info = ev.Info
	case event.ProcessAdded:
		info = ev.Info
	case event.ProcessEnabled:
		info = ev.Info
	case event.ProcessDisabled:
		info = ev.Info
	case event.ProcessRemoved:
		f.step(f.nodes[0], cluster.LocalRemoved{Namespec: ev.Info.Namespec()})
		f.drain()
		return
	default:
		return
	}
	f.step(f.nodes[0], cluster.LocalProcess{Info: f.fact(info)})
	f.drain()
}

func (f *Cluster) fact(info process.Info) cluster.ProcessInfo {
	return cluster.ProcessInfo{
		Group:     info.Group,
		Name:      info.Name,
		Program:   info.Program,
		Index:     info.Index,
		State:     info.State,
		PID:       info.PID,
		Start:     node.Wall(info.Start),
		Stop:      node.Wall(info.Stop),
		Now:       node.Wall(f.now),
		NowMono:   f.clock.Mono(f.now),
		Expected:  info.Expected,
		SpawnErr:  info.SpawnErr,
		ExtraArgs: info.ExtraArgs,
		Disabled:  info.Disabled,
	}
}

// sampleRules and SamplePrograms configure the reference cluster, which uses most features and is idle.
const sampleRules = `<?xml version="1.0" encoding="UTF-8"?>
<root>
  <alias name="duo">n2,n3</alias>
  <model name="base"><identifiers>duo</identifiers><expected_loading>5</expected_loading></model>
  <application name="app">
    <stop_sequence>3</stop_sequence>
    <programs>
      <program name="one"><start_sequence>1</start_sequence><required>true</required><expected_loading>10</expected_loading></program>
      <program name="two"><identifiers>n2</identifiers><start_sequence>2</start_sequence><stop_sequence>1</stop_sequence></program>
      <program name="three"><reference>base</reference></program>
    </programs>
  </application>
  <application name="nums">
    <programs><program pattern="num_"><identifiers>#</identifiers><start_sequence>1</start_sequence></program></programs>
  </application>
  <application name="single">
    <distribution>SINGLE_INSTANCE</distribution>
    <identifiers>n3,n2</identifiers>
    <starting_strategy>LESS_LOADED</starting_strategy>
    <starting_failure_strategy>CONTINUE</starting_failure_strategy>
    <running_failure_strategy>STOP_APPLICATION</running_failure_strategy>
    <operational_status>all('mono.*')</operational_status>
    <programs>
      <program pattern="mono"><start_sequence>1</start_sequence><expected_loading>5</expected_loading></program>
    </programs>
  </application>
  <application name="empty"/>
</root>`

// SamplePrograms returns the processes of a node of the reference cluster.
func SamplePrograms(nick string) []cluster.ProcessInfo {
	var all []cluster.ProcessInfo
	add := func(group, program, name string, index, startSecs int) {
		all = append(all, cluster.ProcessInfo{
			Group:        group,
			Name:         name,
			Program:      program,
			Index:        index,
			StartSecs:    startSecs,
			StopWaitSecs: 10,
			Expected:     true,
			HasStdout:    true,
			HasStderr:    true,
			Now:          1.5e9,
			NowMono:      7,
		})
	}
	add("app", "one", "one", 0, 1)
	add("app", "two", "two", 0, 0)
	add("app", "three", "three", 0, 0)
	for i := range 3 {
		add("nums", "num", fmt.Sprintf("num_%02d", i), i, 0)
	}
	add("loose", "lo1", "lo1", 0, 0)
	add("loose", "lo2", "lo2", 0, 0)
	add("single", "mono1", "mono1", 0, 0)
	add("single", "mono2", "mono2", 0, 0)
	add("plain", "plain", "plain", 0, 0)
	add("empty", "empty", "empty", 0, 0)
	if nick == "n2" {
		add("only2", "only2", "only2", 0, 0)
	}
	return all
}

// NewClusterDaemon returns a daemon without programs whose supvisors.* methods use a fake cluster.
func NewClusterDaemon(t *testing.T, prepare func(*Cluster)) (*Daemon, *Cluster) {
	t.Helper()
	options := Options(t)
	f := NewCluster(t, options, SamplePrograms)
	prepare(f)
	return NewDaemon(t, "", func(d *Daemon) {
		AddCluster(&d.Deps, f, options)
		d.Deps.RulesProblems = func() *[]rules.Problem {
			return &[]rules.Problem{{File: "rules.xml", Line: 3, Text: "no such element"}, {Warning: true}}
		}
	}), f
}

// NewNodeDaemon returns a daemon with real processes that is node n1 of a cluster in the OPERATION state. The
// other nodes have just the program only2.
func NewNodeDaemon(t *testing.T, programs string, prepare func(*Daemon)) *Daemon {
	t.Helper()
	return NewDaemon(t, programs, func(d *Daemon) {
		options := Options(t)
		f := NewCluster(t, options, func(nick string) (all []cluster.ProcessInfo) {
			if nick != "n1" {
				return []cluster.ProcessInfo{{Group: "only2", Name: "only2", Program: "only2", Expected: true}}
			}
			for _, p := range d.Sup.Processes() {
				all = append(all, (&Cluster{}).fact(p.Info))
			}
			return all
		})
		f.nodes[0].local = func(o cluster.Order) error {
			cmd := intent.Command{IsFromCluster: true}
			if o.Action == cluster.StartProcess {
				return d.Sup.StartProcessArgs(context.Background(), cmd, o.Namespec, o.ExtraArgs, false)
			}
			return d.Sup.StopProcess(context.Background(), cmd, o.Namespec, false)
		}
		f.Operate()
		heard := f.heard
		d.notify.Store(&heard)
		AddCluster(&d.Deps, f, options)
		if prepare != nil {
			prepare(d)
		}
	})
}
