package horizon

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/node"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/state"
	"github.com/supvisors/supvisors/internal/state/history/eventlog"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/event"
	"github.com/supvisors/supvisors/internal/supervisor/supervisortest"
	"github.com/supvisors/supvisors/rest/agent"
	"github.com/supvisors/supvisors/rules"
)

// TestMain lets the test binary also act as the child process that tests start.
func TestMain(m *testing.M) { supervisortest.Main(m, nil) }

// world is an Agent with a real Supervisor and child processes, and a fake cluster that records calls.
type world struct {
	*Agent
	t       *testing.T
	sup     *supervisortest.Supervisor
	events  *eventlog.Log
	folder  *folder
	team    *team
	history *fakeHistory
	trust   fakeTrust
	change  func(*Config)
	agent   atomic.Pointer[Agent]
	// node is a real cluster node that receives the process events, or nil.
	node atomic.Pointer[node.Node]
	end  func()
	// enabled records the calls of Config.Disable, by program.
	enabled map[string]bool
}

// newWorld starts the programs of a configuration. The node is registered unless the test changes
// AutoConfigure.
func newWorld(t *testing.T, programs string, change func(*Config)) *world {
	t.Helper()
	w := &world{
		t:       t,
		team:    newTeam(),
		history: &fakeHistory{},
		trust:   fakeTrust{},
		change:  change,
		enabled: map[string]bool{},
	}
	w.team.club.refuse = map[string]error{"wrong": errors.New("another token"), "lost": errors.New("nobody answers")}
	w.sup = supervisortest.New(t, programs, func(_ *supervisortest.Supervisor, deps *supervisor.Deps) {
		deps.Inject = func(ns process.Namespec) []string { return w.agent.Load().Environment(ns.Group) }
		deps.Notify = w.notify
	})
	kept, err := state.OpenFolder(w.sup.Path("state"))
	if err != nil {
		t.Fatal(err)
	}
	w.folder = &folder{Folder: kept}
	w.events = eventlog.Open(kept.Path("events.jsonl"), eventlog.Limits{}, slog.New(slog.DiscardHandler))
	w.begin()
	t.Cleanup(func() {
		w.end()
		w.events.Close()
	})
	w.sup.Start()
	return w
}

// notify passes process events to the cluster node.
func (w *world) notify(ev event.Event) {
	n := w.node.Load()
	if n == nil {
		return
	}
	var info process.Info
	switch ev := ev.(type) {
	case event.StateChanged:
		info = ev.Info
	case event.ProcessDisabled:
		info = ev.Info
	case event.ProcessEnabled:
		info = ev.Info
	default:
		return
	}
	if p, err := w.sup.Process(info.Namespec()); err == nil {
		n.Changed(node.LocalProcess{Info: info, Spec: p.Spec})
	}
}

// begin starts an Agent from the state that the previous Agent saved.
func (w *world) begin() {
	w.t.Helper()
	c := Config{
		Options:    config.Agent{AutoConfigure: true},
		Supervisor: w.sup.Supervisor,
		Bus:        w.sup.Bus,
		Log:        w.events,
		Folder:     w.folder,
		History:    w.history,
		Trust:      w.trust,
		Disable:    w.disable,
		Cluster:    w.team,
		Membership: &w.team.club,
		Secret:     "s3cret",
		Peers:      []string{"n2:1"},
		Version:    "1.2",
		Started:    time.Now(),
	}
	if w.change != nil {
		w.change(&c)
	}
	var err error
	if c.Start, err = Initial(w.folder, c.Options); err != nil {
		w.t.Fatal(err)
	}
	if w.Agent, err = New(c); err != nil {
		w.t.Fatal(err)
	}
	w.agent.Store(w.Agent)
	ctx, stop := context.WithCancel(context.Background())
	ran := make(chan struct{})
	go func() { defer close(ran); w.Run(ctx) }()
	w.end = func() { stop(); <-ran }
}

// again restarts the Agent.
func (w *world) again() {
	w.t.Helper()
	w.end()
	w.begin()
}

func (w *world) disable(ctx context.Context, program string, on bool) error {
	// No lock is needed, because operations on processes are serialized.
	w.enabled[program] = !on
	return w.sup.SetDisabled(ctx, program, on)
}

// logged returns the codes of the event log, in its order.
func (w *world) logged(all bool) (codes []string) {
	w.t.Helper()
	if err := w.events.Flush(w.t.Context()); err != nil {
		w.t.Fatal(err)
	}
	selected, err := w.Events(w.t.Context(), nil, all)
	if err != nil {
		w.t.Fatal(err)
	}
	for e, err := range selected {
		if err != nil {
			w.t.Fatal(err)
		}
		codes = append(codes, e.(eventlog.Record).Code)
	}
	return codes
}

// environment waits until a child has written an environment in which the variable has the value, and returns
// that environment.
func (w *world) environment(file, name, value string) map[string]string {
	w.t.Helper()
	var env map[string]string
	supervisortest.Until(w.t, file+" has "+name+"="+value, func() bool {
		data, _ := os.ReadFile(w.sup.Path(file))
		env = map[string]string{}
		for line := range strings.Lines(string(data)) {
			key, value, _ := strings.Cut(strings.TrimSuffix(line, "\n"), "=")
			env[key] = value
		}
		return env[name] == value
	})
	return env
}

func want[T comparable](t *testing.T, what string, got, want T) {
	t.Helper()
	if got != want {
		t.Errorf("%s: got %v, want %v", what, got, want)
	}
}

func wantList(t *testing.T, what string, got, want []string) {
	t.Helper()
	if !slices.Equal(got, want) {
		t.Errorf("%s:\n got %q\nwant %q", what, got, want)
	}
}

// wantText fails the test unless the error has the type E and the given text.
func wantText[E error](t *testing.T, what string, err error, text string) {
	t.Helper()
	var e E
	if err == nil || fmt.Sprintf("%T", err) != fmt.Sprintf("%T", e) || !strings.Contains(err.Error(), text) {
		t.Errorf("%s: got %T %v, want %T %s", what, err, err, e, text)
	}
}

// folder is a Folder on a disk that may be full.
type folder struct {
	*state.Folder
	full atomic.Bool
}

var errFull = errors.New("the disk is full")

func (f *folder) Save(name string, from any) error {
	if f.full.Load() {
		return errFull
	}
	return f.Folder.Save(name, from)
}

// fakeHistory is a History with preset results that records the stop reasons.
type fakeHistory struct {
	mu         sync.Mutex
	agreements []agent.Agreement
	instances  []agent.Instance
	reasons    []string
}

func (l *fakeHistory) Agreements() []agent.Agreement {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clone(l.agreements)
}

func (l *fakeHistory) Instances() []agent.Instance {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clone(l.instances)
}

func (l *fakeHistory) Because(group string, reason int, text string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.reasons = append(l.reasons, fmt.Sprintf("%s %d %s", group, reason, text))
}

func (l *fakeHistory) Agreement(group string) (string, bool) { return "of " + group, true }

func (l *fakeHistory) Starting(group string) string { return "of " + group }

func (l *fakeHistory) Instance(group string) string { return "run of " + group }

func (l *fakeHistory) why() []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clone(l.reasons)
}

// fakeTrust is a Trust in memory.
type fakeTrust map[string][]byte

func (s fakeTrust) Names() ([]string, error) {
	var names []string
	for name := range s {
		names = append(names, name)
	}
	slices.Sort(names)
	return names, nil
}

func (s fakeTrust) Read(name string) ([]byte, error) {
	data, ok := s[name]
	if !ok {
		return nil, fmt.Errorf("read %s: %w", name, fs.ErrNotExist)
	}
	return data, nil
}

func (s fakeTrust) Write(name string, data []byte) error {
	s[name] = data
	return nil
}

func (s fakeTrust) Remove(name string) error {
	_, err := s.Read(name)
	delete(s, name)
	return err
}

// club is a fake Membership that records its calls.
type club struct {
	mu    sync.Mutex
	calls []string
	// refuse has the error that Join returns for each secret.
	refuse map[string]error
	// stuck is the error that Withdraw returns.
	stuck error
}

func (c *club) note(format string, args ...any) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.calls = append(c.calls, fmt.Sprintf(format, args...))
}

// took returns and clears the recorded calls.
func (c *club) took() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	calls := c.calls
	c.calls = nil
	return calls
}

func (c *club) Join(_ context.Context, j node.JoinOptions) error {
	call := "join " + j.Secret
	for _, p := range j.Peers {
		call += " " + p.Addr
	}
	for _, name := range j.Stereotypes {
		call += " as " + name
	}
	if j.IsSecretVerified {
		call += " proven"
	}
	c.note("%s %s", call, j.Availability)
	return c.refuse[j.Secret]
}

func (c *club) Withdraw(_ context.Context, forget bool) error {
	c.note("withdraw %t", forget)
	return c.stuck
}

func (c *club) SetAvailability(s cluster.Availability) { c.note("%s", s) }

// team is a fake Cluster.
type team struct {
	club club
	view atomic.Pointer[cluster.View]
	// next delivers views to the caller of Watch.
	next chan *cluster.View

	mu    sync.Mutex
	asked []string
	// answer returns the result of a request. If it is nil, all requests succeed.
	answer func(cluster.Request) error
}

// newTeam returns a cluster in OPERATION of n1, which is this node and the Master, and n2.
func newTeam() *team {
	c := &team{next: make(chan *cluster.View, 100)}
	c.see(cluster.Operation)
	return c
}

func instance(nick string) *cluster.InstanceView {
	return &cluster.InstanceView{Identity: cluster.Identity{
		Identifier:  nick + ":1",
		Nick:        nick,
		Host:        nick,
		Port:        1,
		Stereotypes: []string{"rack"},
	},
		State: cluster.InstanceRunning}
}

// see publishes a new view with the given cluster state and applications.
func (c *team) see(state cluster.State, applications ...*cluster.ApplicationView) *cluster.View {
	self, other := instance("n1"), instance("n2")
	self.Modes.State = state
	if state == cluster.Operation {
		self.Modes.Master = "n2:1"
	}
	slices.SortFunc(applications, func(a, b *cluster.ApplicationView) int { return strings.Compare(a.Name, b.Name) })
	v := &cluster.View{Self: self, Instances: []*cluster.InstanceView{self, other}, Applications: applications}
	c.show(v)
	return v
}

func (c *team) show(v *cluster.View) {
	c.view.Store(v)
	c.next <- v
}

func (c *team) View() *cluster.View { return c.view.Load() }

func (c *team) Watch(int) (<-chan *cluster.View, func()) {
	for len(c.next) > 0 { // Discard the views from before this call.
		<-c.next
	}
	c.next <- c.View()
	return c.next, func() {}
}

func (c *team) Ask(_ context.Context, r cluster.Request) (any, error) {
	c.mu.Lock()
	c.asked = append(c.asked, fmt.Sprintf("%T%+v", r, r))
	answer := c.answer
	c.mu.Unlock()
	c.club.note("ask %T", r)
	if answer == nil {
		return true, nil
	}
	return nil, answer(r)
}

// took returns and clears the recorded requests.
func (c *team) took() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	asked := c.asked
	c.asked = nil
	return asked
}

// application builds the cluster's view of an application. The argument up selects the processes that run on
// this node.
func application(name string, managed bool, sequence int, up ...string) *cluster.ApplicationView {
	app := &cluster.ApplicationView{
		Name:  name,
		Rules: rules.Application{Managed: managed, StartSequence: sequence, StartingStrategy: rules.LessLoaded},
	}
	for _, p := range up {
		app.Processes = append(app.Processes, &cluster.ProcessView{
			Namespec: process.Namespec{Group: name, Process: p},
			Running:  []string{"n1:1"},
			Rules:    rules.Program{StartSequence: 1},
			Infos: []cluster.ProcessAt{{Identifier: "n1:1",
				Info: &cluster.ProcessInfo{Group: name, Name: p, State: process.Running}}},
		})
	}
	return app
}
