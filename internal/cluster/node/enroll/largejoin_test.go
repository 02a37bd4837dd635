package enroll

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"github.com/supvisors/supvisors/internal/cluster/node/certs"
	"github.com/supvisors/supvisors/internal/lib/caller"
)

// withMembers adds the members n0, n1 and so on to s. They have the address of h.
func (h *host) withMembers(s certs.Shared, count int) certs.Shared {
	for i := range count {
		name := fmt.Sprint("n", i)
		s = s.With(name, certs.Member{Nick: name, Identifier: name, Address: h.address})
		h.present[name] = true
	}
	return s
}

func TestLargeClusterAsksOnlyDifferingPeersAboutToken(t *testing.T) {
	one := founder(t)
	until := time.Now().Add(time.Hour).UnixMilli()
	s, _ := one.withMembers(one.Shared(), largeCluster).WithJoinRecords(certs.JoinRecords{
		"local":     {Until: until},
		"delegated": {Until: until, Origin: certs.Origin{Lineage: caller.Lineage{{Name: "ann"}}}},
	})
	one.shared.Store(&s)
	one.present["n0"] = false
	one.FetchChecksum = func(ctx context.Context, identifier string) (string, error) {
		switch identifier {
		case "n1":
			return "different", nil
		case "n2":
			return "", errors.ErrUnsupported
		case "n3":
			<-ctx.Done()
			return "", ctx.Err()
		}
		return one.Checksum(), nil
	}
	synctest.Test(t, func(t *testing.T) {
		for token, want := range map[string]int{"local": 4, "delegated": largeCluster} {
			if got := one.peersToAskAbout(token); len(got) != want {
				t.Errorf("%d peers are asked about the %s token, want %d: %v", len(got), token, want, got)
			}
		}
	})
}

func TestLargeClusterDelaysForwardingOnlyOfJoins(t *testing.T) {
	one := founder(t)
	withToken := func(s certs.Shared, r certs.JoinRecord) certs.Shared {
		r.Until = time.Date(2100, 1, 1, 0, 0, 0, 0, time.UTC).UnixMilli()
		s, _ = s.WithJoinRecords(certs.JoinRecords{"token": r})
		return s
	}
	small := withToken(one.Shared(), certs.JoinRecord{Uses: 2})
	large := one.withMembers(small, largeCluster)
	joined := withToken(one.withMembers(large, largeCluster+1), certs.JoinRecord{Uses: 1, Admitted: []string{"new"}})
	removed := joined.Nodes["n0"]
	removed.Removed = true
	removed.Change++
	for name, tt := range map[string]struct {
		before, news certs.Shared
		wantAtOnce   int
	}{
		"join":          {before: large, news: joined},
		"small cluster": {before: small, news: one.withMembers(small, 1), wantAtOnce: 1},
		"revoked node":  {before: large, news: joined.Revoke("n0", joined.Nodes["n0"]), wantAtOnce: 1},
		"removed node":  {before: large, news: joined.With("n0", removed), wantAtOnce: 1},
		"revoked token": {before: large, news: withToken(joined, certs.JoinRecord{Revoked: true}), wantAtOnce: 1},
		"new secret":    {before: large, news: joined.WithSecrets(certs.NewSecret()), wantAtOnce: 1},
	} {
		synctest.Test(t, func(t *testing.T) {
			one.announceWanted = make(chan struct{}, 2)
			one.shared.Store(&tt.before)
			one.mergeAndForward(tt.news)
			if got := len(one.announceWanted); got != tt.wantAtOnce {
				t.Errorf("%s: %d announcements at once, want %d", name, got, tt.wantAtOnce)
			}
			time.Sleep(joinSyncTimeout)
			synctest.Wait()
			if got := len(one.announceWanted); got != 1 {
				t.Errorf("%s: %d announcements in all, want 1", name, got)
			}
		})
	}
}

func TestLargeClusterExchangesOverKeptConnections(t *testing.T) {
	one := founder(t)
	two := one.add("two")
	one.present["two:1"] = true
	kept := &http.Transport{
		TLSClientConfig: one.Node.Client(),
		DialContext: func(ctx context.Context, network, _ string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, network, two.address)
		},
	}
	defer kept.CloseIdleConnections()
	one.KeptConns = kept
	exchange := func(peer certs.Member, members int) {
		t.Helper()
		s := one.withMembers(one.Shared(), members)
		one.shared.Store(&s)
		mustSucceed(t, one.syncPeer(t.Context(), peer))
		if got := len(two.Shared().Nodes); got != len(s.Nodes) {
			t.Fatalf("the peer lists %d members, want %d", got, len(s.Nodes))
		}
	}

	// Without an address, no new connection can be opened.
	exchange(certs.Member{Identifier: "two:1"}, largeCluster)

	kept.CloseIdleConnections()
	one.KeptConns = &http.Transport{
		DialContext: func(context.Context, string, string) (net.Conn, error) { return nil, net.ErrClosed },
	}
	exchange(two.self(), largeCluster+1)
}
