package acme

import (
	"maps"
	"net/http"
	"slices"
	"testing"
	"time"
)

func claimedState() State {
	return State{Claims: map[string]Claim{shop: {App: "shop", Since: 1}}, Deploys: map[string]int64{"shop": 1}}
}

// deploySite records a new version of the shop, and checks that the records then come to rest.
func deploySite(t *testing.T, s *State, site Site) {
	t.Helper()
	site.Name = shop
	s.Deploys["shop"]++
	s.Records = withChanges(s.Records, s.InterimChanges([]Site{site}, time.Now()))
	if changes := s.InterimChanges([]Site{site}, time.Now()); len(changes) > 0 {
		t.Fatalf("%d records change again", len(changes))
	}
}

func TestOnlyPlainRequestsStayPlain(t *testing.T) {
	type schemes = map[string]bool
	for name, test := range map[string]struct {
		before, after schemes
		want          []string
	}{
		"a plain name":            {before: schemes{"": true}, after: schemes{"": false}, want: []string{""}},
		"a name that was secure":  {before: schemes{"": false}, after: schemes{"": false}},
		"a new path below":        {before: schemes{"": true}, after: schemes{"/a/b": false}, want: []string{"/a/b"}},
		"a new path above":        {before: schemes{"/a": true}, after: schemes{"": false, "/ab": false}},
		"a secure path":           {before: schemes{"": true, "/a": false}, after: schemes{"": false, "/a": false}, want: []string{""}},
		"a secure path that goes": {before: schemes{"": true, "/a": false}, after: schemes{"": false}},
	} {
		s := claimedState()
		deploySite(t, &s, Site{Paths: test.before})
		for deploys := range 3 {
			got := s.PlainPaths(Need{Name: shop}, slices.Sorted(maps.Keys(test.after)), time.Now())
			if !slices.Equal(got, test.want) {
				t.Errorf("%s, after %d deploys: plain paths = %q, want %q", name, deploys, got, test.want)
			}
			deploySite(t, &s, Site{Paths: test.after})
		}
	}
}

func TestPlainEndsForGood(t *testing.T) {
	secure := Site{Name: shop, Paths: map[string]bool{"": false}}
	for name, end := range map[string]func(*State){
		"a certificate": func(s *State) {
			site := secure
			site.Own = newCertificate(shop)
			s.Records = withChanges(s.Records, s.InterimChanges([]Site{site}, time.Now()))
		},
		"an undeploy": func(s *State) { s.Claims[shop] = Claim{App: "shop", Since: 3} },
		"another app": func(s *State) { s.Claims[shop] = Claim{App: "blog", Since: 1} },
	} {
		s := claimedState()
		deploySite(t, &s, Site{Paths: map[string]bool{"": true}})
		deploySite(t, &s, secure)
		end(&s)
		if s.PlainPaths(Need{Name: shop}, []string{""}, time.Now()) != nil {
			t.Errorf("the name is plain after %s", name)
		}
	}
}

func TestNodeThatLagsChangesNoInterimRecord(t *testing.T) {
	s := claimedState()
	deploySite(t, &s, Site{Paths: map[string]bool{"": true}})
	deploySite(t, &s, Site{Paths: map[string]bool{"": false}, Own: newCertificate(shop)})
	s.Records = withChanges(s.Records, s.KeepRemoved("shop", newCertificate(shop), nil, time.Now()))
	s.Deploys["shop"]--
	if changes := s.InterimChanges([]Site{{Name: shop, Paths: map[string]bool{"": true}}}, time.Now()); len(changes) > 0 {
		t.Error("a node with the previous version changes records")
	}
	if changes := (State{Records: s.Records}).InterimChanges(nil, time.Now()); len(changes) > 0 {
		t.Error("a node without roll-outs changes records")
	}
	s.Claims = nil
	if left := withChanges(s.Records, s.InterimChanges(nil, time.Now())); len(left.bySlot) > 0 {
		t.Errorf("%d records outlive the app", len(left.bySlot))
	}
}

func TestRemovedCertificateServesUntilOrderSucceeds(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		own, other := newCertificate(shop), newCertificate("other.example.test")
		w.state.Claims, w.state.Deploys = claimedState().Claims, claimedState().Deploys
		w.state.Needs[0].Own = other
		w.state.Records = withChanges(w.state.Records, w.state.KeepRemoved("shop", own, other, time.Now()))
		w.orderStatus, w.problemType = http.StatusBadRequest, "dns"
		w.orderOn("n1")
		w.pass(time.Second)
		w.wantCondition(Removed)
		if !own.equals(w.chosen()) || len(w.State().InterimChanges(nil, time.Now())) > 0 {
			t.Error("the removed certificate is not kept")
		}
		w.change(func() { w.orderStatus = 0 })
		w.pass(time.Minute)
		w.wantOrders(time.Minute, 0, 1)
		w.wantCondition(Valid)
		if own.equals(w.chosen()) || len(w.State().InterimChanges(nil, time.Now())) != 1 {
			t.Error("the removed certificate outlives its successor's arrival")
		}
	})
}

func TestNewNameInheritsRemovedWildcard(t *testing.T) {
	const wildcard, exact, foreign = "*.example.test", "a.example.test", "b.example.test"
	own := newCertificate(wildcard)
	s := State{Claims: map[string]Claim{wildcard: {App: "shop", Since: 1}}, Deploys: map[string]int64{"shop": 2}}
	s.Records = withChanges(s.Records, s.KeepRemoved("shop", own, nil, time.Now()))
	s.Claims[exact], s.Claims[foreign] = Claim{App: "shop", Since: 2}, Claim{App: "blog", Since: 3}
	s.Needs = []Need{{Name: exact}, {Name: foreign}}
	for _, stage := range []string{"beside the wildcard", "without the wildcard", "at rest"} {
		if !s.ServesRemoved(exact, time.Now()) || s.ServesRemoved(foreign, time.Now()) {
			t.Errorf("%s: the certificate must serve %s, and not %s", stage, exact, foreign)
		}
		s.Records = withChanges(s.Records, s.InterimChanges(nil, time.Now()))
		if changes := s.InterimChanges(nil, time.Now()); len(changes) > 0 {
			t.Errorf("%s: %d records change again", stage, len(changes))
		}
		delete(s.Claims, wildcard)
	}
}
