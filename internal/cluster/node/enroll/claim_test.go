package enroll

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"log/slog"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/cluster/node/certs"
)

// copied starts a clone of the host under the given nick.
func (h *host) copied(nick string) *host {
	h.t.Helper()
	files := map[string][]byte{}
	for _, name := range []string{certs.AuthorityCert, certs.NodeCert, certs.NodeKey, certs.SharedFile} {
		data, err := os.ReadFile(h.dir.Path(name))
		if err != nil {
			h.t.Fatal(err)
		}
		files[name] = data
	}
	return run(h.t, nick, listen(h.t), files)
}

// again reopens the host's identity, as after a restart.
func (h *host) again() *Manager {
	h.t.Helper()
	m, err := Open(h.dir, slog.New(slog.DiscardHandler))
	if err != nil {
		h.t.Fatal(err)
	}
	m.SetSelf(h.self(), func(string) bool { return false }, func(certs.Shared) {})
	return m
}

// knows checks that h lists the key of other with other's current identifier and address.
func (h *host) knows(other *host, what string) {
	h.t.Helper()
	if m := h.Shared().Nodes[other.Node.Key()]; m.Identifier != other.self().Identifier || m.Address != other.address {
		h.t.Errorf("%s: %s knows %s as %+v", what, h.self().Nick, other.self().Nick, m)
	}
}

func isCopy(err error) bool {
	_, is := errors.AsType[*CopyError](err)
	return is
}

// TestCopiedHost checks that a clone with a different name is permanently rejected, that its original stays a
// member, and that the clone can join with a key of its own.
func TestCopiedHost(t *testing.T) {
	one := founder(t)
	two := one.add("two")
	one.present["two:1"] = true
	four := two.copied("four")
	if err := four.Sync(t.Context(), one.address); !isCopy(err) || !strings.Contains(err.Error(), "supvisors join") {
		t.Errorf("the copy: %v", err)
	}
	one.knows(two, "after the copy came")
	if err := two.Sync(t.Context(), one.address); err != nil {
		t.Errorf("the original: %v", err)
	}
	four.announceCopy(t.Context(), two.self())
	if err := one.Revoke(t.Context(), "four", one.present); err == nil ||
		!strings.Contains(err.Error(), "copy of two") {
		t.Errorf("the copy is revoked: %v", err)
	}
	if two.ExclusionReason() != nil || one.Shared().Nodes[two.Node.Key()].Nick != "two" {
		t.Error("the original was revoked")
	}
	// This clone has the nick of its original. Only its identifier, which contains the host name, differs.
	namesake := two.copied("five")
	namesake.me.Load().Nick = "two"
	namesake.announceCopy(t.Context(), two.self())
	if err := one.Revoke(t.Context(), "two", one.present); err == nil ||
		!strings.Contains(err.Error(), "revoke two:1") || two.ExclusionReason() != nil {
		t.Errorf("the name of the node and of its copy is revoked: %v", err)
	}
	two.ln.Close()
	if err := four.again().Sync(t.Context(), one.address); !isCopy(err) {
		t.Errorf("the copy, up before its original after a power cut: %v", err)
	}
	files, err := one.join("four", four.ln)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := certs.Install(string(four.dir), files, -1, -1); err != nil {
		t.Fatal(err)
	}
	if err := four.again().Sync(t.Context(), one.address); err != nil {
		t.Errorf("the copy has joined: %v", err)
	}
	one.knows(two, "after the copy has joined")
}

// TestUnreachableOriginal checks that a clone is rejected if it cannot reach its original but other nodes can.
func TestUnreachableOriginal(t *testing.T) {
	one := founder(t)
	two := one.add("two")
	one.present["two:1"] = true
	two.ln.Close()
	four := two.copied("four")
	if err := four.Sync(t.Context(), one.address); err == nil {
		t.Error("the copy is a node")
	}
	one.knows(two, "while it runs")
	one.present["two:1"] = false
	if err := four.Sync(t.Context(), one.address); err != nil {
		t.Errorf("a host that was renamed: %v", err)
	}
	one.knows(four, "after two has ended")
}

// TestReplaced checks that a clone replaces an original that is down, and keeps the entry when the original
// returns.
func TestReplaced(t *testing.T) {
	one := founder(t)
	two := one.add("two")
	two.ln.Close()
	four := two.copied("four")
	if err := four.Sync(t.Context(), one.address); err != nil {
		t.Fatal(err)
	}
	one.knows(four, "in the place of two")
	one.present["four:1"] = true
	if err := two.again().Sync(t.Context(), one.address); !isCopy(err) {
		t.Errorf("the original is back: %v", err)
	}
	one.knows(four, "after two was back")
}

// TestCopyOfOneName checks that a clone with the same name as its original does not take over the entry while
// the original is running.
func TestCopyOfOneName(t *testing.T) {
	one := founder(t)
	two := one.add("two")
	restored := two.copied("two")
	if err := restored.Sync(t.Context(), one.address); err != nil {
		t.Fatal(err)
	}
	one.knows(two, "while it runs")
	two.ln.Close()
	if err := restored.Sync(t.Context(), one.address); err != nil {
		t.Fatal(err)
	}
	one.knows(restored, "in the place of two")
}

// TestOldState restores a node from old state. Its peers know a later address of the node, and must learn the
// current address.
func TestOldState(t *testing.T) {
	one := founder(t)
	two := one.add("two")
	if err := one.update(func(s certs.Shared) (certs.Shared, error) {
		former := s.Nodes[two.Node.Key()]
		former.Change, former.Address = former.Change+5, "127.0.0.1:1"
		return s.With(two.Node.Key(), former), nil
	}); err != nil {
		t.Fatal(err)
	}
	ctx, stop := context.WithCancel(t.Context())
	ended := make(chan struct{})
	go func() { two.Run(ctx); close(ended) }()
	defer func() { stop(); <-ended }()
	if err := two.Sync(t.Context(), one.address); err != nil {
		t.Fatal(err)
	}
	deadline, tick := time.After(time.Minute), time.NewTicker(10*time.Millisecond)
	defer tick.Stop()
	for one.Shared().Nodes[two.Node.Key()].Address != two.address {
		select {
		case <-tick.C:
		case <-deadline:
			t.Fatal("the others still know the former address")
		}
	}
	if err := one.Rotate(t.Context(), map[string]bool{"two:1": true}); err != nil {
		t.Error(err)
	}
}

// TestStolenPlace covers a stored entry that an older release gave to a clone. The original must get the entry back
// at startup, even though the clone is running.
func TestStolenPlace(t *testing.T) {
	one := founder(t)
	two := one.add("two")
	four := two.copied("four")
	stolen := certs.Member{Change: 9, Nick: "four", Identifier: "four:1", Address: four.address}
	for _, h := range []*host{one, two, four} {
		if err := h.update(func(s certs.Shared) (certs.Shared, error) {
			return s.With(two.Node.Key(), stolen), nil
		}); err != nil {
			t.Fatal(err)
		}
	}
	one.present["four:1"] = true
	// The clone starts with the current release before the original does.
	four.Manager.SetSelf(four.self(), four.isRunning, func(certs.Shared) {})
	if err := four.Sync(t.Context(), one.address); err != nil {
		t.Fatal(err)
	}
	if err := two.again().Sync(t.Context(), one.address); err != nil {
		t.Errorf("the original: %v", err)
	}
	one.knows(two, "after it has begun")
	if err := four.Sync(t.Context(), one.address); !isCopy(err) {
		t.Errorf("the copy: %v", err)
	}
}

// TestMove checks that a node keeps its entry when its address changes, and that its peers learn the new
// address.
func TestMove(t *testing.T) {
	one := founder(t)
	two := one.add("two")
	one.present["two:1"] = true
	two.ln.Close()
	two.address = "127.0.0.1:1"
	two.SetAddress(two.address)
	if err := two.claimIdentity(t.Context()); err != nil {
		t.Fatal(err)
	}
	if err := two.Sync(t.Context(), one.address); err != nil {
		t.Fatal(err)
	}
	one.knows(two, "after the move")
}

func TestLastingRejectionMakesHostACopy(t *testing.T) {
	one := founder(t)
	two := one.add("two")
	one.present["two:1"] = true
	two.ln.Close()
	four := two.copied("four")
	four.rejectedSince = time.Now().Add(-claimTimeout)
	if err := four.Sync(t.Context(), one.address); !isCopy(err) {
		t.Errorf("got %v, want a CopyError after claimTimeout", err)
	}
}

// The caller may have been renamed, which the peers would know.
func TestCertificateOfAbsentNodeUnderAnotherNameCausesSync(t *testing.T) {
	one := founder(t)
	two := one.add("two")
	pem, err := os.ReadFile(two.dir.Path(certs.NodeCert))
	mustSucceed(t, err)
	key, err := os.ReadFile(two.dir.Path(certs.NodeKey))
	mustSucceed(t, err)
	pair, err := tls.X509KeyPair(pem, key)
	mustSucceed(t, err)
	conn := &tls.ConnectionState{PeerCertificates: []*x509.Certificate{pair.Leaf}}
	one.hasUrgentNews.Store(false)
	expectRefusal(t, one.CheckCertificate(conn, "renamed:1"), "belongs to two:1")
	if !one.hasUrgentNews.Load() {
		t.Error("no synchronization is scheduled, want one that fetches the new name")
	}
}
