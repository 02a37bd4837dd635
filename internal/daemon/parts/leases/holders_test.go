package leases

import (
	"crypto/tls"
	"log/slog"
	"net"
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/lease"
	"github.com/supvisors/supvisors/internal/cluster/node"
	"github.com/supvisors/supvisors/internal/cluster/node/certs"
	"github.com/supvisors/supvisors/internal/cluster/node/enroll"
	"github.com/supvisors/supvisors/internal/daemon/configfiles"
	"github.com/supvisors/supvisors/internal/state"
)

// viewOfRunning returns a view of running nodes in which the first one is the local node.
func viewOfRunning(state cluster.State, nicks ...string) *cluster.View {
	view := &cluster.View{}
	for _, nick := range nicks {
		view.Instances = append(view.Instances, &cluster.InstanceView{
			Identity: cluster.Identity{Nick: nick},
			State:    cluster.InstanceRunning,
			Modes:    cluster.Modes{State: state, Protocol: cluster.CurrentProtocol},
		})
	}
	view.Self = view.Instances[0]
	return view
}

func TestOnlyServingVotersMayGetTheKey(t *testing.T) {
	view := viewOfRunning(cluster.Operation, "fit", "down", "drained", "gone", "edge")
	view.Instances[1].State = cluster.InstanceStopped
	view.Instances[2].KeepUnmovable = true
	view.Instances[3].Availability = cluster.Gone
	got := describeVoters(view, []string{"down", "drained", "fit", "gone"})
	if !slices.Equal(got.Serving, []string{"fit"}) || len(got.Nicks) != 4 {
		t.Errorf("got %+v, want that one of four voters serves", got)
	}
}

func TestKeyWaitsForTheUpgradeOfAllNodes(t *testing.T) {
	down := cluster.InstanceView{State: cluster.InstanceStopped}
	running := func(protocol int) cluster.InstanceView {
		return cluster.InstanceView{State: cluster.InstanceRunning, Modes: cluster.Modes{Protocol: protocol}}
	}
	for _, test := range []struct {
		name  string
		state cluster.State
		peer  cluster.InstanceView
		want  bool
	}{
		{"all are upgraded", cluster.Synchronization, running(cluster.CurrentProtocol), false},
		{"a peer has the previous release", cluster.Operation, running(cluster.PreviousProtocol), true},
		{"a peer is not found yet", cluster.Synchronization, down, true},
		{"a peer stays down", cluster.Operation, down, false},
	} {
		view := viewOfRunning(test.state, "n1")
		view.Instances = append(view.Instances, &test.peer)
		if got := describeVoters(view, nil).IsUpgrading; got != test.want {
			t.Errorf("%s: IsUpgrading is %v, want %v", test.name, got, test.want)
		}
	}
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// runIdentity serves the certificate of a node that joins through founder, or founds a cluster if that is nil.
func runIdentity(t *testing.T, nick string, founder *enroll.Manager) *enroll.Manager {
	ln := must(net.Listen("tcp", "127.0.0.1:0"))
	host := enroll.Newcomer{Nick: nick, Identifier: nick + ":1", Port: ln.Addr().(*net.TCPAddr).Port}
	var files map[string][]byte
	if founder == nil {
		files = must(enroll.CreateCluster(host, time.Hour))
	} else {
		token := must(certs.ParseToken(must(founder.JoinToken(time.Hour, 1))))
		files = must(enroll.Join(t.Context(), token, host)).Files
	}
	folder := must(state.OpenFolder(t.TempDir() + "/state"))
	t.Cleanup(func() { folder.Close() })
	must(certs.Install(folder.Path(""), files, -1, -1))
	m := must(enroll.Open(folder, slog.New(slog.DiscardHandler)))
	self := certs.Member{Nick: nick, Identifier: host.Identifier, Address: ln.Addr().String()}
	m.SetSelf(self, func(string) bool { return false }, func(certs.Shared) {})
	mux := http.NewServeMux()
	mux.Handle(enroll.Path, m)
	mux.Handle(enroll.JoinPath, m.JoinHandler())
	server := &http.Server{Handler: mux, ErrorLog: slog.NewLogLogger(slog.DiscardHandler, 0)}
	go server.Serve(tls.NewListener(ln, m.Node.Server()))
	t.Cleanup(func() { server.Close() })
	return m
}

// noProcesses is a process manager without programs, for a node that does not run.
type noProcesses struct{ node.Local }

func (noProcesses) All() []node.LocalProcess { return nil }

func TestLeavingNodeHandsTheKeyToVoter(t *testing.T) {
	n1 := runIdentity(t, "n1", nil)
	runIdentity(t, "n2", n1)
	runIdentity(t, "n3", n1)
	p := newTestDriver(t, t.TempDir()).Part
	p.deps.Identity = n1
	p.deps.Cluster.Rules = &configfiles.RulesFiles{}
	p.deps.Cluster.Node = must(node.New(node.Config{
		Core:  cluster.Config{Self: "n1:1", Instances: []cluster.Identity{{Identifier: "n1:1", Nick: "n1"}}, IsStandalone: true},
		Local: noProcesses{},
	}))
	if err := p.Open(); err != nil {
		t.Fatal(err)
	}
	p.view.Store(&lease.View{Voters: []string{"n1", "n3"}})
	if err := n1.HandOverAuthority(t.Context(), "n1:1"); err != nil {
		t.Fatal(err)
	}
	if got, want := certs.Nicks(n1.Shared().Holders()), []string{"n1", "n3"}; !slices.Equal(got, want) {
		t.Errorf("got the holders %q, want the voters %q and not the older n2", got, want)
	}
}
