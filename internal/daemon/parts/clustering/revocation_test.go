package clustering

import (
	"context"
	"crypto/tls"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/access/auth"
	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/api/drain"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/node"
	"github.com/supvisors/supvisors/internal/cluster/node/certs"
	"github.com/supvisors/supvisors/internal/cluster/node/enroll"
	"github.com/supvisors/supvisors/internal/cluster/settings"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/daemon/clusternode"
	"github.com/supvisors/supvisors/internal/intent"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/state"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/activitylog"
	"github.com/supvisors/supvisors/internal/supervisor/supervisortest"
	"github.com/supvisors/supvisors/rules"
)

func TestMain(m *testing.M) { supervisortest.Main(m, nil) }

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// testMember is a node with a certificate, a secret of the app shop, and the programs own and given. A set defines the
// latter. The node has no gossip.
type testMember struct {
	drainer
	sup *supervisortest.Supervisor
}

// newMembers returns n1, which has the CA key, and n2. The changes apply to both nodes.
func newMembers(t *testing.T, changes ...func(*node.Config)) (n1, n2 *testMember) {
	n1 = newMember(t, "n1", changes, func(host enroll.Newcomer) map[string][]byte {
		return must(enroll.CreateCluster(host, time.Hour))
	})
	n2 = newMember(t, "n2", changes, func(host enroll.Newcomer) map[string][]byte {
		token := must(certs.ParseToken(must(n1.Identity.JoinToken(time.Hour, 1))))
		return must(enroll.Join(t.Context(), token, host)).Files
	})
	return n1, n2
}

func newMember(
	t *testing.T, nick string, changes []func(*node.Config), enrollHost func(enroll.Newcomer) map[string][]byte,
) *testMember {
	log := &activitylog.Log{Logger: slog.New(slog.DiscardHandler)}
	ln := must(net.Listen("tcp", "127.0.0.1:0"))
	self := certs.Member{Nick: nick, Identifier: nick + ":1", Address: ln.Addr().String()}
	r := &resources{
		Deps: Deps{
			Env:   &base.Env{Config: &config.Config{}},
			Hooks: &base.Hooks{},
			State: must(state.OpenFolder(t.TempDir() + "/state")),
			Gate:  &auth.Gate{Tokens: &auth.Tokens{}},
		},
		Cluster: &clusternode.Cluster{Log: log},
	}
	host := enroll.Newcomer{Nick: nick, Identifier: self.Identifier, Port: ln.Addr().(*net.TCPAddr).Port}
	must(certs.Install(r.State.Path(""), enrollHost(host), -1, -1))
	r.Identity = must(enroll.Open(bestEffortFolder{Folder: r.State}, log.Logger))
	r.Identity.SetSelf(self, func(string) bool { return false }, func(certs.Shared) {})
	mux := http.NewServeMux()
	mux.Handle(enroll.Path, r.Identity)
	mux.Handle(enroll.JoinPath, r.Identity.JoinHandler())
	server := &http.Server{Handler: mux, ErrorLog: slog.NewLogLogger(slog.DiscardHandler, 0)}
	go server.Serve(tls.NewListener(ln, r.Identity.Node.Server()))
	t.Cleanup(func() { server.Close() })

	const own = "[program:own]\ncommand=/bin/cat\nstartsecs=0\n"
	sup := supervisortest.New(t, own, func(s *supervisortest.Supervisor, deps *supervisor.Deps) {
		s.Write("sets/a.conf", strings.Replace(own, "own", "given", 1))
		s.Configure(own + "[include]\nfiles=sets/a.conf\n")
		s.Started = must(s.Load())
		s.Configure(own)
		deps.SetsFolder = s.Path("sets")
	})
	r.Supervisor = sup.Supervisor

	secret := settings.Record{Key: settings.Key{Application: "shop", Kind: settings.Secret, Name: "DB"}, Clock: 1}
	stored := settings.File{Lineage: settings.Lineage{ID: "cluster"}, Records: []settings.Record{secret}}
	if err := r.saveSettings(stored); err != nil {
		t.Fatal(err)
	}
	r.Cluster.Options = cluster.Config{
		Self:         self.Identifier,
		Instances:    []cluster.Identity{{Identifier: self.Identifier, Nick: nick}},
		Sync:         cluster.SyncOptions{rules.SyncStrict: true},
		Settings:     stored,
		IsStandalone: true,
	}
	cfg := node.Config{
		Core:         r.Cluster.Options,
		Local:        &localNode{deps: r},
		Replicas:     r.Supervisor,
		SaveSettings: r.saveSettings,
		SaveTerm:     func(uint64) error { return nil },
		Logger:       log.Logger,
	}
	for _, change := range changes {
		change(&cfg)
	}
	r.Cluster.Node = must(node.New(cfg))
	runUntilEnd(t, func(ctx context.Context) { r.Cluster.Run(ctx) })
	return &testMember{drainer: drainer{resources: r}, sup: sup}
}

func runUntilEnd(t *testing.T, run func(context.Context)) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		run(t.Context())
	}()
	t.Cleanup(func() { <-done })
}

func (m *testMember) startPrograms(t *testing.T) {
	for _, name := range []string{"own", "given"} {
		must(m.sup.StartGroup(t.Context(), intent.Command{}, name, true))
	}
}

func (m *testMember) hasSecret() bool {
	return slices.ContainsFunc(m.loadSettings().Records, settings.Record.HasSecret)
}

// wantWarnings checks that each warning contains the text with the same index.
func wantWarnings(t *testing.T, got []string, want ...string) {
	t.Helper()
	if !slices.EqualFunc(got, want, strings.Contains) {
		t.Errorf("got the warnings %q, want %q", got, want)
	}
}

func TestLeavingNodeErasesItsCluster(t *testing.T) {
	for _, isAskedByPeer := range []bool{false, true} {
		n1, n2 := newMembers(t)
		n1.startPrograms(t)
		if err := n1.eraseCluster(t.Context()); err != nil || !n1.hasSecret() {
			t.Fatalf("a member has erased its secret: %v", err)
		}
		n1.Identity.SetRemoved(t.Context(), "n1", true)
		wantWarnings(t, n1.RevokeSelf(t.Context(), isAskedByPeer))
		if got := n1.sup.States(); got != "own RUNNING" || n1.hasSecret() {
			t.Errorf("the node has the processes %q, and hasSecret is %v", got, n1.hasSecret())
		}
		for _, name := range []string{certs.AuthorityKey, enroll.TokensFile} {
			if _, err := os.Stat(n1.State.Path(name)); err == nil {
				t.Errorf("the node keeps %s", name)
			}
		}
		if _, isRevoked := n2.FindRemoved("n1"); isRevoked == isAskedByPeer {
			t.Errorf("isAskedByPeer is %v, and isRevoked is %v", isAskedByPeer, isRevoked)
		}
		if err := n1.rejoin(t.Context()); !errors.Is(err, certs.ErrRemoved) {
			t.Errorf("undrain: got %v, want %v", err, certs.ErrRemoved)
		}
		n1.stayOut()
		found := append(n1.removalProblems(), doctor.Excluded(n1.exclusionReason())...)
		if len(found) != 1 || found[0].Severity != doctor.Warning || !strings.Contains(found[0].Hint, "supvisors join") {
			t.Errorf("doctor finds %+v", found)
		}
	}
}

func TestLeavingNodeSaysWhatIsLeft(t *testing.T) {
	n1, n2 := newMembers(t)
	if err := n1.CheckLeave(); err == nil {
		t.Error("a node may leave although it reaches no member")
	}
	n1.startPrograms(t)
	n1.sup.Configure("[broken")
	n2.Identity.SetRemoved(t.Context(), "n2", true)
	n2.Identity.RevokeSelf()
	n1.Identity.SetRemoved(t.Context(), "n1", true)
	wantWarnings(t, n1.RevokeSelf(t.Context(), false), "keeps the key", "no member has confirmed", "keeps trying")
	if got := n1.sup.States(); got != "given STOPPED, own RUNNING" || n1.hasSecret() {
		t.Errorf("the node has the processes %q, and hasSecret is %v", got, n1.hasSecret())
	}
}

func TestNodeWithoutMembersOrCertificateKeepsItsSecrets(t *testing.T) {
	n1, _ := newMembers(t)
	n1.Identity.SetRemoved(t.Context(), "n2", true)
	n1.Identity.SetRemoved(t.Context(), "n1", true)
	for _, identity := range []*enroll.Manager{n1.Identity, nil} {
		n1.Identity = identity
		wantWarnings(t, n1.RevokeSelf(t.Context(), false), "keeps the secrets")
		if err := errors.Join(n1.CheckLeave(), n1.exclusionReason()); err != nil || !n1.hasSecret() {
			t.Errorf("got %v, and hasSecret is %v", err, n1.hasSecret())
		}
	}
	wantWarnings(t, must(n1.Revoke(t.Context(), drain.RemovedNode{Nick: "n2"})), "keeps the secrets")
	wantWarnings(t, must(n1.Revoke(t.Context(), drain.RemovedNode{Nick: "n2", HasLeft: true})))
	if removed, _ := n1.FindRemoved("n2"); removed.Removed {
		t.Errorf("a node without a certificate finds %+v", removed)
	}
}

func TestRevocationDependsOnTheRelease(t *testing.T) {
	const previous, current = cluster.PreviousProtocol, cluster.CurrentProtocol
	const kept, pending, noHolder = "keeps the secrets", "only when it has learned", "no member has the key"
	for _, tt := range []struct {
		name        string
		node        drain.RemovedNode
		wantRevoked bool
		warnings    []string
	}{
		{"it has left", drain.RemovedNode{Nick: "n2", Protocol: current, HasLeft: true}, true, nil},
		{"lost before this daemon started", drain.RemovedNode{Nick: "n2"}, true, []string{kept}},
		{"a lost holder", drain.RemovedNode{Nick: "n1"}, true, []string{"rotate-authority", noHolder}},
		{"lost with 0.7", drain.RemovedNode{Nick: "n2", Protocol: previous}, false, []string{pending, kept}},
		{"it has left with 0.7", drain.RemovedNode{Nick: "n2", Protocol: previous, HasLeft: true}, true, []string{kept}},
		{
			"it has left with 0.7 and the only key",
			drain.RemovedNode{Nick: "n1", Protocol: previous, HasLeft: true},
			false,
			[]string{pending, "ca.key", noHolder},
		},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			n1, n2 := newMembers(t)
			remover := map[string]*testMember{"n1": n2, "n2": n1}[tt.node.Nick]
			remover.Identity.SetRemoved(t.Context(), tt.node.Nick, true)
			wantWarnings(t, must(remover.Revoke(t.Context(), tt.node)), tt.warnings...)
			if removed, isRevoked := remover.FindRemoved(tt.node.Nick); !removed.IsFinal || isRevoked != tt.wantRevoked {
				t.Errorf("the node is listed as %+v, and isRevoked is %v", removed, isRevoked)
			}
			if got := isolatedNodes(remover.Identity.Shared()); len(got) > 0 {
				t.Errorf("the cluster lists %+v as isolated", got)
			}
		})
	}
}

func TestRevocationCountsKeyThatRelease07HasDeleted(t *testing.T) {
	n1, n2 := newMembers(t)
	n1.Identity.SetRemoved(t.Context(), "n1", true)
	if err := n1.Identity.ReleaseAuthority(t.Context()); err != nil {
		t.Fatal(err)
	}
	// n2 knows of the removal, but not that the key is deleted.
	n2.Identity.SetRemoved(t.Context(), "n1", true)
	left := drain.RemovedNode{Nick: "n1", Protocol: cluster.PreviousProtocol, HasLeft: true}
	if got := must(n2.Revoke(t.Context(), left)); !slices.Equal(got, []string{warnOfKeptSecrets("n1")}) {
		t.Errorf("got the warnings %q", got)
	}
}

func TestNodeCompletesItsRemoval(t *testing.T) {
	for _, isInterrupted := range []bool{false, true} {
		n1, n2 := newMembers(t)
		n2.startPrograms(t)
		if isInterrupted {
			n2.Identity.SetRemoved(t.Context(), "n2", true)
			n2.Identity.RevokeSelf()
		}
		runUntilEnd(t, n2.followRemovals)
		if !isInterrupted {
			n1.Identity.SetRemoved(t.Context(), "n2", true)
			must(n1.Revoke(t.Context(), drain.RemovedNode{Nick: "n2"}))
			_ = n2.Identity.Sync(t.Context(), n2.Identity.Others()[0].Address) // The member refuses the node.
			supervisortest.Until(t, "the node leaves", n2.removal.isOut.Load)
		}
		supervisortest.Until(t, "the node erases its secret", func() bool { return !n2.hasSecret() })
		if got := n2.sup.States(); got != "own RUNNING" {
			t.Errorf("the node has the processes %q", got)
		}
	}
}

func TestSecretsStayForRunningProcesses(t *testing.T) {
	var processes []supervisor.Process
	add := func(group, app string, info process.Info) {
		spec := &process.Spec{Group: group}
		spec.App.Name = app
		processes = append(processes, supervisor.Process{Spec: spec, Info: info})
	}
	add("own", "", process.Info{State: process.Running})
	add("given", "", process.Info{State: process.Stopping})
	add("listener", "shop", process.Info{State: process.Running})
	add("hook", "hook", process.Info{State: process.Stopped, PostStop: true})
	add("blog", "blog", process.Info{State: process.Exited})
	got := secretsInUse(processes, func(group string) bool { return group == "given" })
	if want := []string{"given", "hook", "shop"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
