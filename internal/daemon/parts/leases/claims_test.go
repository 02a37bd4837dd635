package leases

import (
	"log/slog"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/cluster/lease"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/daemon/clusternode"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/state"
	"github.com/supvisors/supvisors/internal/supervisor/activitylog"
	"github.com/supvisors/supvisors/internal/supervisor/child"
	"github.com/supvisors/supvisors/internal/supervisor/fence"
)

// testLease is long enough that no lease of a test ends by itself.
const testLease = time.Hour

// newTestDriver returns a driver without peers or children, whose lease folders are in dir.
func newTestDriver(t *testing.T, dir string) *driver {
	t.Helper()
	logger := slog.New(slog.DiscardHandler)
	folder := state.NewFolder(state.FolderConfig{Dir: t.TempDir(), Logger: logger})
	t.Cleanup(func() { folder.Close() })
	deps := &Deps{
		Env:     &base.Env{Config: &config.Config{Supvisors: &config.Supvisors{OwnershipLease: testLease}}},
		Hooks:   &base.Hooks{},
		State:   folder,
		Cluster: &clusternode.Cluster{Log: &activitylog.Log{Logger: logger}},
	}
	p := &Part{deps: deps, claims: map[string]*claim{}, histories: openHistoryStore(deps)}
	p.policy.Store(&policy{})
	t.Cleanup(func() { _ = p.Close() })
	return &driver{Part: p, folders: folders{deps: deps, path: dir}}
}

func TestAnswer(t *testing.T) {
	now := fence.Now()
	valid, ending := lease.Held{Token: 7, Until: now + testLease}, lease.Held{Token: 7, Until: now}
	majority := &lease.View{Majority: true, Joined: true}
	for _, tc := range []struct {
		name        string
		claim       claim
		check       string
		view        *lease.View
		wantToken   int64
		wantMissing string
	}{
		{name: "valid lease", claim: claim{folder: "f", held: valid}, view: majority, wantToken: 7},
		{
			name:      "valid lease without a majority",
			claim:     claim{folder: "f", held: valid},
			view:      &lease.View{},
			wantToken: 7,
		},
		{
			name:        "lease too short for a stop",
			claim:       claim{folder: "f", held: ending},
			view:        majority,
			wantMissing: "majority",
		},
		{name: "no lease yet", view: majority, wantMissing: "the lease"},
		{name: "no majority", view: &lease.View{}, wantMissing: "majority"},
		{name: "seized", claim: claim{seized: true}, view: &lease.View{}},
		{name: "new group", view: &lease.View{Majority: true, GrantsAt: now + testLease}, wantMissing: "earlier leases"},
		{name: "takeover check", check: "true", view: majority, wantMissing: "takeover_check"},
		{
			name:        "broken folder",
			claim:       claim{folder: "f", held: valid, problem: "disk full"},
			view:        majority,
			wantMissing: "disk full",
		},
	} {
		t.Run(tc.name, func(t *testing.T) {
			d := newTestDriver(t, t.TempDir())
			d.view.Store(tc.view)
			tc.claim.Claim = child.Claim{Spec: &process.Spec{Name: "db"}}
			tc.claim.Spec.TakeoverCheck = tc.check
			got := d.computeGrant("db", &tc.claim)
			isMissing := got.Missing != ""
			if got.Token != tc.wantToken || isMissing != (tc.wantMissing != "") ||
				!strings.Contains(got.Missing, tc.wantMissing) {
				t.Errorf("got token %d, missing %q; want %d, %q", got.Token, got.Missing, tc.wantToken, tc.wantMissing)
			}
		})
	}
}

func TestLeaseFolderIsRepairedAndResumed(t *testing.T) {
	dir := t.TempDir()
	d := newTestDriver(t, dir)
	c := &claim{watchdog: &watchdog{}}
	d.claims["shop:db"] = c
	held := lease.Held{Token: 7, Until: (fence.Now() + testLease).Truncate(time.Second)}
	if err := d.maintainLease("shop:db", c, held); err != nil {
		t.Fatal(err)
	}

	if err := os.RemoveAll(dir); err != nil {
		t.Fatal(err)
	}
	held.Until += time.Second
	if err := d.maintainLease("shop:db", c, held); err != nil {
		t.Fatalf("renewal after the removal of the folder: %v", err)
	}

	if got := newTestDriver(t, dir).restoreLeases()["shop:db"]; got != held {
		t.Errorf("the next daemon finds %+v, want %+v", got, held)
	}
}
