package rollout

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/process/domain"
)

// claimAfter returns the finished roll-out of an app that has the names. last is nil for the first version.
func claimAfter(last *Rollout, app string, clock int64, names ...string) Rollout {
	r := Rollout{ID: ID{Serial: 1}, Request: Request{Subject: NewSubject(App, app)}, Clock: clock, Phase: Done}
	for _, name := range names {
		r.Claims = append(r.Claims, DomainClaim{Name: name})
	}
	if last != nil {
		r.follow(last)
	}
	r.stampClaims()
	return r
}

func TestClaimsFollowThePhase(t *testing.T) {
	shop := claimAfter(new(claimAfter(nil, "shop", 1, "old.test")), "shop", 2, "new.test")
	for phase, taken := range map[Phase]string{
		Preparing:   "old.test new.test",
		RollingBack: "old.test new.test",
		RolledBack:  "old.test",
		Done:        "new.test",
	} {
		shop.Phase = phase
		for _, name := range []string{"old.test", "new.test"} {
			blog := claimAfter(nil, "blog", 3, name)
			if err := CheckClaims([]Rollout{shop}, &blog.Request); (err != nil) != strings.Contains(taken, name) {
				t.Errorf("%s in phase %d: %v", name, phase, err)
			}
		}
	}
}

func TestEarlierClaimWins(t *testing.T) {
	shop := claimAfter(new(claimAfter(nil, "shop", 1, "a.test")), "shop", 3, "a.test", "b.test")
	all := []Rollout{claimAfter(nil, "blog", 2, "a.test", "b.test"), shop}
	if got := fmt.Sprint(DomainClaimants(all)); got != "map[a.test:[shop blog] b.test:[blog shop]]" {
		t.Errorf("claimants = %s", got)
	}
	fix := claimAfter(&shop, "shop", 4, "a.test")
	if err := CheckClaims(all, &fix.Request); err != nil {
		t.Errorf("the owner cannot deploy: %v", err)
	}
}

func TestLimitOfNamesInCluster(t *testing.T) {
	all := []Rollout{claimAfter(nil, "shop", 1, "a.test")}
	for i := range domain.MaxNamesInCluster - 1 {
		all = append(all, claimAfter(nil, fmt.Sprint("app", i), 1, fmt.Sprintf("n%d.test", i)))
	}
	for names, isAllowed := range map[string]bool{"a.test": true, "b.test": true, "a.test b.test": false} {
		next := claimAfter(&all[0], "shop", 2, strings.Fields(names)...)
		if err := CheckClaims(all, &next.Request); (err == nil) != isAllowed {
			t.Errorf("%s: %v", names, err)
		}
	}
}

func TestClaimsSurviveCopyWithoutThem(t *testing.T) {
	known := claimAfter(nil, "shop", 1, "a.test")
	finished, failed := known, claimAfter(&known, "shop", 2)
	known.Phase, failed.Phase = Committing, RolledBack
	for _, received := range []Rollout{finished, failed} {
		received.Claims, received.FromClaims = nil, nil
		merged, _ := mergeStates(known, received, nil)
		if merged.Phase != received.Phase || !slices.Equal(merged.CompleteClaims(), known.Claims) {
			t.Errorf("phase %d has the claims %v", merged.Phase, merged.CompleteClaims())
		}
	}
}

// Both requests have passed their preflight checks before either begins.
func TestMasterGivesNameToOneApp(t *testing.T) {
	w := newWorld(1, 1)
	w.run()
	core := w.host("n1").core
	start := func(app string) (Rollout, error) {
		request := Request{Subject: NewSubject(App, app), Nodes: []string{"n1"}, Claims: []DomainClaim{{Name: "a.test"}}}
		return core.Start(request, 0, time.Unix(1000, 0))
	}
	if r, err := start("shop"); err != nil || r.Claims[0].Clock != r.Clock {
		t.Fatalf("the first app has the claims %v: %v", r.Claims, err)
	}
	if _, err := start("blog"); err == nil || !strings.Contains(err.Error(), "a.test belongs to the app shop") {
		t.Errorf("the second app: %v", err)
	}
}

func TestTakeoversFromWildcard(t *testing.T) {
	all := []Rollout{claimAfter(nil, "shop", 1, "*.a.test"), claimAfter(nil, "blog", 2, "blog.a.test")}
	names := []string{"a.test", "blog.a.test", "new.a.test", "deep.new.a.test", "*.new.a.test"}
	for app, want := range map[string][]Takeover{"shop": nil, "blog": {{Name: "new.a.test", Owner: "shop"}}} {
		if got := FindTakeovers(all, app, names); !slices.Equal(got, want) {
			t.Errorf("%s: got %v, want %v", app, got, want)
		}
	}
}
