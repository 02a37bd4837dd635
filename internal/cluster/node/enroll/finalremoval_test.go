package enroll

import (
	"context"
	"crypto/tls"
	"errors"
	"log/slog"
	"net/http"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/node/certs"
	"github.com/supvisors/supvisors/internal/testutil/wait"
)

// removeAbsent closes the port of other, and removes that node as remove-node does.
func (h *host) removeAbsent(other *host, isAtOnce bool) {
	h.t.Helper()
	other.ln.Close()
	h.SetRemoved(h.t.Context(), other.Node.Nick(), true)
	mustSucceed(h.t, h.RevokeRemoved(h.t.Context(), other.Node.Nick(), isAtOnce, map[string]bool{}))
}

// wantErased checks that h knows of its final removal, also on its disk, and has none of the secrets.
func (h *host) wantErased(secrets ...string) {
	h.t.Helper()
	if !errors.Is(h.ExclusionReason(), certs.ErrRemoved) || !certs.HasFinalRemoval(string(h.dir)) {
		h.t.Fatalf("the node has not stored its removal: %v", h.ExclusionReason())
	}
	stored, err := os.ReadFile(h.dir.Path(certs.SharedFile))
	mustSucceed(h.t, err)
	for _, secret := range secrets {
		if strings.Contains(string(stored), secret) {
			h.t.Error("the removed node has a gossip secret")
		}
	}
}

func TestReturningNodeLearnsOfItsRemoval(t *testing.T) {
	one := founder(t)
	two := one.add("two")
	if got := one.Shared().Nodes[two.Node.Key()].Protocol; got != cluster.CurrentProtocol {
		t.Errorf("the newcomer is listed with the protocol %d", got)
	}
	old := one.Shared().Secrets.List[0]
	one.removeAbsent(two, true)
	if !one.Node.Revoked(two.Node.Key()) || certs.HasFinalRemoval(string(two.dir)) {
		t.Fatal("want a revoked node that does not know of its removal")
	}
	if err := two.BeforeGossip(t.Context(), one.address); !errors.Is(err, certs.ErrRemoved) || !two.MustLeave() {
		t.Fatalf("got %v, and MustLeave is %v", err, two.MustLeave())
	}
	two.Readmit(t.Context())
	two.mergeShared(one.Shared())
	two.wantErased(old, one.Shared().Secrets.List[0])
	if err := one.Revoke(t.Context(), "two", map[string]bool{}); err != nil {
		t.Errorf("revoke after the removal: %v", err)
	}
	mustSucceed(t, one.RevokeRemoved(t.Context(), "two", true, map[string]bool{}))
	one.add("two").syncWith(one)
}

func TestRevocationAloneErasesNothing(t *testing.T) {
	one := founder(t)
	two := one.add("two")
	one.revokeUnnoticed(two)
	if err := two.Sync(t.Context(), one.address); !errors.Is(err, certs.ErrRevoked) {
		t.Fatalf("got %v, want %v", err, certs.ErrRevoked)
	}
	if two.ConfirmRemoval(t.Context()) || two.IsRemovedForGood() || two.MustLeave() {
		t.Error("a revoked node takes itself for removed")
	}
	if _, err := two.askForHolders(t.Context(), two.Node.Client(), one.address, holderRequest{}); err == nil {
		t.Error("a revoked node has learned who has the key")
	}
}

func TestStrangerCannotRemoveNode(t *testing.T) {
	one, stranger := founder(t), founder(t)
	two := one.add("two")
	ln := listen(t)
	server := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set(removedHeader, "true")
		w.WriteHeader(http.StatusGone)
	})}
	go server.Serve(tls.NewListener(ln, stranger.Node.Server()))
	t.Cleanup(func() { server.Close() })
	if err := two.Sync(t.Context(), ln.Addr().String()); err == nil || two.ExclusionReason() != nil {
		t.Errorf("after a response of another cluster: got %v and %v", err, two.ExclusionReason())
	}
}

// A member with release 0.7 refuses a removed node without saying why.
func TestRevokedNodeAsksOtherMembers(t *testing.T) {
	one := founder(t)
	two, three := one.add("two"), one.add("three")
	two.revokeUnnoticed(three)
	one.removeAbsent(three, true)
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan struct{})
	go func() {
		defer close(done)
		three.runRemovalChecks(ctx)
	}()
	defer func() { cancel(); <-done }()
	if err := three.Sync(t.Context(), two.address); !errors.Is(err, certs.ErrRevoked) {
		t.Fatalf("got %v, want %v", err, certs.ErrRevoked)
	}
	wait.Until(t, time.Minute, "the node learns of its removal", three.MustLeave)
	three.wantErased()
}

func TestOnlyRevokedNodeAsksAboutItsRemoval(t *testing.T) {
	ln := listen(t)
	var contacts atomic.Int32
	go func() {
		for conn, err := ln.Accept(); err == nil; conn, err = ln.Accept() {
			contacts.Add(1)
			conn.Close()
		}
	}()
	synctest.Test(t, func(t *testing.T) {
		files, err := CreateCluster(newcomer("one", ln), time.Hour)
		mustSucceed(t, err)
		one := &host{t: t, dir: dir(t.TempDir())}
		_, err = certs.Install(string(one.dir), files, -1, -1)
		mustSucceed(t, err)
		one.Manager, err = Open(one.dir, slog.New(slog.DiscardHandler))
		mustSucceed(t, err)
		one.SetSelf(certs.Member{Nick: "one", Identifier: "one:1"}, func(string) bool { return false }, func(certs.Shared) {})
		two := certs.Member{Nick: "two", Identifier: "two:1", Address: ln.Addr().String()}
		mustSucceed(t, one.update(func(s certs.Shared) (certs.Shared, error) { return s.With("key", two), nil }))

		go one.runRemovalChecks(t.Context())
		time.Sleep(maxConfirmPause)
		if got := contacts.Load(); got > 0 {
			t.Fatalf("a member has contacted its peer %d times", got)
		}
		one.revokeUnnoticed(one)
		time.Sleep(2 * firstConfirmPause)
		if contacts.Load() == 0 {
			t.Error("the revoked node has not contacted the member")
		}
	})
}

func TestLeavingNodeRevokesItself(t *testing.T) {
	one := founder(t)
	two := one.add("two")
	two.RevokeSelf()
	if two.IsRemovedForGood() {
		t.Fatal("a member has revoked itself")
	}
	secret := one.Shared().Secrets.List[0]
	two.SetRemoved(t.Context(), "two", true)
	two.RevokeSelf()
	two.wantErased(secret)
	if err := one.Sync(t.Context(), two.address); err == nil || one.Node.Revoked(two.Node.Key()) {
		t.Fatalf("the removed node has answered a member: %v", err)
	}
	if !two.ConfirmRemoval(t.Context()) || !one.Shared().IsRemovedForGood(two.Node.Key()) {
		t.Error("the member has not revoked the node")
	}
	if got := one.Shared().Secrets.List; len(got) != 1 || got[0] != secret || two.MustLeave() {
		t.Errorf("the secrets of the cluster have changed, or MustLeave is set: %v", two.MustLeave())
	}
}

func TestLastNodesEraseNothing(t *testing.T) {
	one := founder(t)
	two := one.add("two")
	one.SetRemoved(t.Context(), "two", true)
	mustSucceed(t, one.RevokeRemoved(t.Context(), "two", false, map[string]bool{}))
	two.SetRemoved(t.Context(), "one", true)
	mustSucceed(t, two.RevokeRemoved(t.Context(), "one", false, map[string]bool{}))
	two.syncWith(one)
	two.syncWith(one)
	one.RevokeSelf()
	if err := one.RevokeRemoved(t.Context(), "two", true, map[string]bool{}); err == nil {
		t.Error("a removed node has removed another one")
	}
	if len(one.Shared().Revoked)+len(two.Shared().Revoked) > 0 {
		t.Error("a node is revoked, although no member remains")
	}
}

func TestOlderNodeIsRevokedOnceItKnows(t *testing.T) {
	for _, tt := range []struct {
		name                   string
		isFinal, knows, hasKey bool
		wantRevoked            bool
	}{
		{name: "it knows", isFinal: true, knows: true, wantRevoked: true},
		{name: "it does not know", isFinal: true},
		{name: "it still has the key", isFinal: true, knows: true, hasKey: true},
		{name: "release 0.7 has removed it", knows: true},
	} {
		one := founder(t)
		two := one.add("two")
		key, sent := two.Node.Key(), two.Shared()
		one.SetRemoved(t.Context(), "two", true)
		if tt.isFinal {
			one.removeAbsent(two, false)
		}
		if tt.knows {
			entry := sent.Nodes[key].WithRemoved(true)
			entry.Authority = tt.hasKey
			sent = sent.With(key, entry)
		}
		_, _ = post(t.Context(), two.Node.Client(), one.address, Path, message{Shared: &sent}) // A revocation ends the call.
		if got := one.Shared().IsRemovedForGood(key); got != tt.wantRevoked || one.Node.Revoked(key) != got {
			t.Errorf("%s: revoked is %v", tt.name, got)
		}
	}
}

func TestNodeObeysPendingRevocation(t *testing.T) {
	one := founder(t)
	two := one.add("two")
	one.removeAbsent(two, false)
	_ = two.Sync(t.Context(), one.address) // The node is excluded before Sync ends.
	two.wantErased(one.Shared().Secrets.List[0])
	if !two.MustLeave() {
		t.Error("the node does not leave")
	}
}

func TestReturningHolderHandsOverOnlyMissingKey(t *testing.T) {
	for _, hasAbsentHolder := range []bool{false, true} {
		one := founder(t)
		two := one.add("two")
		if hasAbsentHolder {
			three := one.add("three")
			one.copyKeyTo(three)
			three.syncWith(two)
			three.ln.Close()
		}
		two.removeAbsent(one, true)
		if err := one.Sync(t.Context(), two.address); !errors.Is(err, certs.ErrRemoved) {
			t.Fatalf("got %v, want %v", err, certs.ErrRemoved)
		}
		err := one.ReleaseAuthority(t.Context())
		if one.hasAuthorityKey() != hasAbsentHolder || two.hasAuthorityKey() == hasAbsentHolder {
			t.Errorf("with an absent holder (%v), the key is on the removed node (%v) and on the member (%v): %v",
				hasAbsentHolder, one.hasAuthorityKey(), two.hasAuthorityKey(), err)
		}
	}
}
