package node

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"testing"
	"testing/synctest"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/node/gossip"
)

// believeOldClock makes n1 sign its requests to n3 as if n3's clock showed the year 2000, the start time of a
// synctest bubble.
func believeOldClock(t *testing.T, n1, n3 *member) {
	t.Helper()
	r := httptest.NewRequest(http.MethodGet, ordersPath, nil)
	n1.cfg.Gossip.Keyring.Sign(r, n3.cfg.Core.Self, nil)
	var answer *http.Response
	synctest.Test(t, func(t *testing.T) {
		w := httptest.NewRecorder()
		if _, err := gossip.NewKeyring(sameSecret(0), n3.cfg.Core.Self).Verify(w, r); !errors.Is(err, gossip.ErrClock) {
			t.Errorf("a request from another time: %v", err)
		}
		answer = w.Result()
	})
	answer.Request = r
	if err := n1.cfg.Gossip.Keyring.VerifyResponse(answer); err != nil {
		t.Fatal(err)
	}
}

// TestClockIsSet checks that a node still accepts the next order after its clock has jumped.
func TestClockIsSet(t *testing.T) {
	members := newCluster(t, 3, sameSecret)
	for _, m := range members {
		m.run(t)
	}
	n1, n3 := members[0], members[2]
	await(t, "two on n3", n1, func(v *cluster.View) bool {
		return inOperation(v) && slices.Equal(runningOn(v, "two"), []string{"n3"}) && len(runningOn(v, "one")) == 1
	})
	believeOldClock(t, n1, n3)
	if _, err := n1.Ask(t.Context(), cluster.StopProcesses{Namespec: "app:two", Wait: true}); err != nil {
		t.Errorf("stop: %v", err)
	}
	believeOldClock(t, n1, n3)
	if _, err := n1.Ask(t.Context(), cluster.StartProcesses{Namespec: "app:two", Wait: true}); err != nil {
		t.Errorf("start: %v", err)
	}
	if on := runningOn(n1.View(), "two"); !slices.Equal(on, []string{"n3"}) {
		t.Errorf("two runs on %v", on)
	}
	believeOldClock(t, n1, n3)
	answer, err := n1.Request(t.Context(), http.MethodGet, n3.cfg.Core.Self, SamplesPath, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()
	if answer.StatusCode != http.StatusOK {
		t.Errorf("statistics: %s", answer.Status)
	}
}

// TestRulesAreReadEverywhere checks that one request makes all nodes reload their rules, and names the nodes
// that fail. One node has no rules files.
func TestRulesAreReadEverywhere(t *testing.T) {
	members := newClusterOf(t, 4, sameSecret, func(i int, cfg *Config) {
		if i < 3 {
			cfg.ReadRules = func() error { return fmt.Errorf("reading %d", i) }
		}
	})
	for _, m := range members {
		m.run(t)
	}
	for _, m := range members {
		await(t, "OPERATION", m, inOperation)
	}
	want := "n1: reading 0; n2: reading 1; n3: reading 2"
	if err := members[1].ReadRules(t.Context()); err == nil || err.Error() != want {
		t.Errorf("%v, want %s", err, want)
	}
}
