package enroll

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/supvisors/supvisors/internal/caller"
	"github.com/supvisors/supvisors/internal/node/certs"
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
			if got := one.peersToAskAbout(t.Context(), token); len(got) != want {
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
