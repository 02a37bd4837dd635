package rollout

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/supvisors/supvisors/internal/process/domain"
)

// A DomainClaim reserves a domain name or a wildcard, with all its paths, for one app.
type DomainClaim struct {
	Name string `json:"name"`
	// Clock is the timestamp of the command since which the app has had the name. The Master sets it.
	Clock int64 `json:"clock,omitempty"`
}

// HasClaim reports whether one of the claims is for exactly that name or wildcard.
func HasClaim(claims []DomainClaim, name string) bool {
	return slices.ContainsFunc(claims, func(claim DomainClaim) bool { return claim.Name == name })
}

// CompleteClaims returns the claims of the version that Complete returns.
func (r *Rollout) CompleteClaims() []DomainClaim {
	if r.Phase >= Committing {
		return r.Claims
	}
	return r.FromClaims
}

// heldClaims returns the claims in force. While the roll-out runs, either version may serve or remain.
func (r *Rollout) heldClaims() []DomainClaim {
	if r.Phase.Ended() {
		return r.CompleteClaims()
	}
	return slices.Concat(r.FromClaims, r.Claims)
}

// stampClaims dates the claims of a new roll-out. A name that the app already has keeps its timestamp.
func (r *Rollout) stampClaims() {
	since := map[string]int64{}
	for _, claim := range r.FromClaims {
		since[claim.Name] = claim.Clock
	}
	r.Claims = slices.Clone(r.Claims)
	for i, claim := range r.Claims {
		r.Claims[i].Clock = cmp.Or(since[claim.Name], r.Clock)
	}
}

// yieldClaims returns a copy of a joining node's roll-out for the cluster to adopt. If both claim the same domain, the
// cluster must keep that domain, so the copy's claim gets a later timestamp than the cluster's claim. hasYielded
// reports whether there is such a domain.
func (r *Rollout) yieldClaims(cluster []Rollout) (adopted Rollout, hasYielded bool) {
	taken := map[string]int64{}
	for i := range cluster {
		for _, claim := range cluster[i].heldClaims() {
			taken[claim.Name] = max(taken[claim.Name], claim.Clock)
		}
	}
	yield := func(claims []DomainClaim) []DomainClaim {
		claims = slices.Clone(claims)
		for i, claim := range claims {
			if clock, isTaken := taken[claim.Name]; isTaken {
				claims[i].Clock = max(claim.Clock, clock+1)
			}
		}
		return claims
	}
	adopted = *r
	adopted.Claims, adopted.FromClaims = yield(r.Claims), yield(r.FromClaims)
	return adopted, slices.ContainsFunc(r.heldClaims(), func(claim DomainClaim) bool {
		_, isTaken := taken[claim.Name]
		return isTaken
	})
}

// restoreClaims takes the claims that an older release has not stored in r from another state of the same subject. It
// reports whether r has changed.
func (r *Rollout) restoreClaims(other *Rollout) (hasChanged bool) {
	before := len(r.Claims) + len(r.FromClaims)
	if r.Claims == nil && r.ID == other.ID {
		r.Claims = other.Claims
	}
	switch {
	case r.FromClaims != nil:
	case r.FromID == other.FromID:
		r.FromClaims = other.FromClaims
	case r.FromID == other.ID:
		r.FromClaims = other.Claims
	}
	return len(r.Claims)+len(r.FromClaims) > before
}

// DomainClaimants maps each claimed name to the apps that claim it, earliest first. The first app owns the name.
// There are others only if both sides of a network partition have given the name away, or a newcomer has brought it.
func DomainClaimants(all []Rollout) map[string][]string {
	type appClaim struct {
		DomainClaim
		app string
	}
	var claims []appClaim
	for i := range all {
		for _, claim := range all[i].heldClaims() {
			claims = append(claims, appClaim{DomainClaim: claim, app: all[i].Subject.Name()})
		}
	}
	slices.SortFunc(claims, func(a, b appClaim) int {
		return cmp.Or(cmp.Compare(a.Clock, b.Clock), cmp.Compare(a.app, b.app))
	})
	claimants := map[string][]string{}
	for _, claim := range claims {
		if !slices.Contains(claimants[claim.Name], claim.app) {
			claimants[claim.Name] = append(claimants[claim.Name], claim.app)
		}
	}
	return claimants
}

// CheckClaims returns an error if a request claims a name of another app, or takes the cluster beyond its limit.
func CheckClaims(all []Rollout, request *Request) error {
	if len(request.Claims) == 0 {
		return nil
	}
	claimants, app := DomainClaimants(all), request.Subject.Name()
	addsName := false
	for _, claim := range request.Claims {
		apps := claimants[claim.Name]
		if len(apps) > 0 && apps[0] != app {
			return fmt.Errorf("domain: %s belongs to the app %s: choose another name, or remove it from %[2]s first",
				claim.Name, apps[0])
		}
		addsName = addsName || len(apps) == 0
	}
	total := len(request.Claims)
	for _, apps := range claimants {
		if apps[0] != app {
			total++
		}
	}
	// Two clusters that have merged may exceed the limit, which must not block a fix.
	if addsName && total > domain.MaxNamesInCluster {
		return fmt.Errorf("domain: the cluster would have %d names, and its limit is %d: remove some names",
			total, domain.MaxNamesInCluster)
	}
	return nil
}

// A Takeover is a new claim of a name that the wildcard of another app has served so far. It needs an admin.
type Takeover struct{ Name, Owner string }

// String says to which app the name belongs.
func (t Takeover) String() string {
	return fmt.Sprintf("%s belongs to the app %s through %s", t.Name, t.Owner, domain.WildcardOf(t.Name))
}

// FindTakeovers returns those of the names that an app would take from the wildcards of other apps.
func FindTakeovers(all []Rollout, app string, names []string) (found []Takeover) {
	claimants := DomainClaimants(all)
	for _, name := range names {
		owners := claimants[domain.WildcardOf(name)]
		if len(claimants[name]) == 0 && len(owners) > 0 && owners[0] != app {
			found = append(found, Takeover{Name: name, Owner: owners[0]})
		}
	}
	return found
}
