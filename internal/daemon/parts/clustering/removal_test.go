package clustering

import (
	"context"
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/access/auth"
	"github.com/supvisors/supvisors/internal/access/listener"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/node"
	"github.com/supvisors/supvisors/internal/cluster/node/certs"
	"github.com/supvisors/supvisors/internal/cluster/node/gossip"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/intent"
	"github.com/supvisors/supvisors/internal/supervisor/supervisortest"
	"github.com/supvisors/supvisors/rules"
)

// asClusterNode replaces the standalone node of a testMember with a withdrawn one, whose rules manage the group given.
func asClusterNode(cfg *node.Config) {
	cfg.Core.IsStandalone = false
	cfg.Core.Rules, _ = rules.Parse("rules.xml", []byte(`<root><application name="given"/></root>`))
	cfg.Withdrawn = true
	port := listener.NewSplit(must(net.Listen("tcp", "127.0.0.1:0")), nil, listener.FirstByteTimeout, cfg.Logger)
	defer port.Close() // A withdrawn node accepts no gossip.
	cfg.Gossip = gossip.Config{Keyring: gossip.NewKeyring("secret", cfg.Core.Self), Streams: port.Streams, Packets: port.Packets}
}

// reportProcesses tells the cluster node the states of the local processes.
func (m *testMember) reportProcesses(t *testing.T) {
	for _, p := range m.Supervisor.Processes() {
		m.Cluster.Changed(node.LocalProcess(p))
	}
	mustSucceed(t, m.Cluster.Flush(t.Context()))
}

func TestRemovedNodeStopsManagedProcessesOnce(t *testing.T) {
	n1, n2 := newMembers(t, asClusterNode)
	obey := func(when, want string) {
		t.Helper()
		n2.reportProcesses(t)
		mustSucceed(t, n2.obeyRemoval(t.Context()))
		supervisortest.Until(t, "no stop is under way", func() bool { return !strings.Contains(n2.sup.States(), "STOPPING") })
		if got := n2.sup.States(); got != want {
			t.Fatalf("%s: got the processes %q, want %q", when, got, want)
		}
	}
	n2.startPrograms(t)
	obey("a member", "given RUNNING, own RUNNING")

	n1.Identity.SetRemoved(t.Context(), "n2", true)
	mustSucceed(t, n2.Identity.Sync(t.Context(), n2.Identity.Others()[0].Address))
	obey("after the removal", "given STOPPED, own RUNNING")

	must(n2.sup.StartGroup(t.Context(), intent.Command{}, "given", true))
	obey("after a user's start", "given RUNNING, own RUNNING")
}

func TestRevokedNodeRefusesTokensAndSaysWhy(t *testing.T) {
	n1, n2 := newMembers(t, asClusterNode)
	n2.Gate = auth.NewGate(func(context.Context, string, string, bool) {})
	n2.Gate.Tokens = auth.NewTokens(nil, func([]auth.Token) error { return nil })
	n2.Gate.SetUsers([]config.User{{Name: "rita"}}, "n2")
	token := must(n2.Gate.Tokens.Create(auth.Token{Name: "ci", Role: "read"}))
	doNothing := http.HandlerFunc(func(http.ResponseWriter, *http.Request) {})
	handler := (&auth.Authenticator{Gate: n2.Gate}).Protect(doNothing, auth.Route{})
	wantStatus := func(when string, want int) {
		t.Helper()
		r, w := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/", nil), httptest.NewRecorder()
		r.Header.Set("Authorization", "Bearer "+token)
		handler.ServeHTTP(w, r)
		if w.Code != want {
			t.Fatalf("%s: got the status %d, want %d", when, w.Code, want)
		}
	}
	part := &NodePart{sharedState: &sharedState{deps: n2.resources}}
	part.startIdentity(gossip.NewKeyring("secret", "n2:1"), n1.Identity.Others()[0].Address)
	wantStatus("a member", http.StatusOK)

	mustSucceed(t, n1.Identity.Revoke(t.Context(), "n2", map[string]bool{}))
	_ = n2.Identity.Sync(t.Context(), n2.Identity.Others()[0].Address) // The member refuses the node.
	wantStatus("after the revocation", http.StatusUnauthorized)
	supervisortest.Until(t, "the node reports the refusal", func() bool {
		return n2.Cluster.View().Self.DownReason.Kind == cluster.WasRefused
	})
}

func TestFinalRemovalCannotBeUndone(t *testing.T) {
	_, n2 := newMembers(t, asClusterNode)
	n2.Identity.SetRemoved(t.Context(), "n2", true)
	n2.Identity.RevokeSelf()
	for _, isOut := range []bool{false, true} {
		n2.removal.isOut.Store(isOut)
		if err := n2.Undrain(t.Context()); !errors.Is(err, certs.ErrRemoved) {
			t.Errorf("isOut is %v: got %v, want %v", isOut, err, certs.ErrRemoved)
		}
	}
}
