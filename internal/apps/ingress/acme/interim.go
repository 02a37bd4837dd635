package acme

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/process/domain"
)

// This file decides how a name is served until its ordered certificate arrives: over plain HTTP, or with a certificate
// that a user has removed. An interim record stores each of these fallbacks. The record is tied to the app's Claim of
// the name, so an undeploy ends the fallback, and another app never inherits it.

// A Claim reserves a name for an app.
type Claim struct {
	App string
	// Since is the Need.Deploy that has added the name.
	Since int64
}

// A Site describes a domain name as the app's current version configures it.
type Site struct {
	Name string
	Own  *Certificate
	// Paths has the path of each entry, with true for those that are served over plain HTTP.
	Paths map[string]bool
}

// appliesTo reports whether an interim record was made for the present claim of a name.
func (s State) appliesTo(r record, name string) bool {
	since, isListed := r.Claims[name]
	return isListed && s.Claims[name] == Claim{App: r.App, Since: since}
}

// inherits reports whether the removed certificate in r also applies to name. It does if it applies to the wildcard that
// matches name, and the same app has a newer claim on name than r records.
func (s State) inherits(r record, name string) bool {
	claim := s.Claims[name]
	return claim.App == r.App && claim.Since > r.Claims[name] && s.appliesTo(r, domain.WildcardOf(name))
}

// addHeirs lists the names that inherit a removed certificate in its record, so that they keep the certificate if the
// app drops the wildcard.
func (s State) addHeirs(r record) (_ record, isChanged bool) {
	r.Claims = maps.Clone(r.Claims)
	for _, n := range s.Needs {
		if s.inherits(r, n.Name) {
			r.Claims[n.Name] = s.Claims[n.Name].Since
			isChanged = true
		}
	}
	return r, isChanged
}

// hasLapsed reports whether the claim for which an interim record was made has ended. It returns false if this node has
// not yet seen the deploy that made the claim.
func (s State) hasLapsed(r record, name string) bool {
	return !s.appliesTo(r, name) && s.Deploys[r.App] >= r.Claims[name]
}

// schemes returns the recorded Site.Paths of a name, or nil if the name was never plain.
func (s State) schemes(name string) map[string]bool {
	if r := s.Records.get(plainKind, "", name); s.appliesTo(r.record, name) {
		return r.Paths
	}
	return nil
}

// isOnlyPlain reports whether all entries of a name are known to be plain.
func (s State) isOnlyPlain(name string) bool {
	schemes := slices.Collect(maps.Values(s.schemes(name)))
	return len(schemes) > 0 && !slices.Contains(schemes, false)
}

// PlainPaths returns the paths that stay on plain HTTP even if their entries now ask for HTTPS. A path stays on HTTP if
// all its requests used HTTP before, and the name has no valid certificate yet, other than from a staging authority.
// paths must list the paths of all entries of the name.
func (s State) PlainPaths(n Need, paths []string, now time.Time) (plain []string) {
	before := s.schemes(n.Name)
	if before == nil {
		return nil
	}
	if s.ServesBrowsers(n, now) {
		return nil
	}
	var dropped []string // These HTTPS entries were removed, so their requests now go to a parent path.
	for path, isPlain := range before {
		if !isPlain && !slices.Contains(paths, path) {
			dropped = append(dropped, path)
		}
	}
	for _, path := range paths {
		isBelow := func(other string) bool { return strings.HasPrefix(other, path+"/") }
		if isPlainAt(before, path) && !slices.ContainsFunc(dropped, isBelow) {
			plain = append(plain, path)
		}
	}
	return plain
}

// isPlainAt reports whether the longest entry that contains a path is plain.
func isPlainAt(schemes map[string]bool, path string) bool {
	for {
		if isPlain, exists := schemes[path]; exists || path == "" {
			return isPlain
		}
		path = path[:max(strings.LastIndexByte(path, '/'), 0)]
	}
}

// KeepRemoved returns the changes that keep an app's own certificate for the names that its replacement, which may be
// nil, does not cover.
func (s State) KeepRemoved(app string, removed, replacement *Certificate, now time.Time) Slots {
	if removed == nil || removed.hasExpired(now) {
		return nil
	}
	claims := map[string]int64{}
	for name, claim := range s.Claims {
		isUnused := s.isOnlyPlain(name) && !s.isNeeded(name)
		if claim.App == app && removed.Covers(name) && !replacement.Covers(name) && !isUnused {
			claims[name] = claim.Since
		}
	}
	if len(claims) == 0 {
		return nil
	}
	id := recordID{Kind: removedKind, Name: app + " " + fingerprint(removed.Leaf.Raw)}
	return s.Records.place(record{recordID: id, Time: now, PEM: removed.PEM.Reveal(), App: app, Claims: claims})
}

// InterimChanges returns the changes that record the plain entries of the sites and the heirs of wildcards, and
// remove the interim records that have served their purpose. Any node may store them.
func (s State) InterimChanges(sites []Site, now time.Time) Slots {
	changes := Slots{}
	for _, r := range s.Records.removed {
		if extended, isChanged := s.addHeirs(r.record); isChanged {
			changes[r.slot] = extended.encode()
		}
	}
	for slot, r := range s.Records.bySlot {
		if r.Kind == plainKind && s.hasLapsed(r.record, r.Name) || r.Kind == removedKind && !s.mayServe(r, now) {
			changes[slot] = ""
		}
	}
	var updated []record
	for _, site := range sites {
		if r, isChanged := s.plainRecord(site, now); isChanged {
			updated = append(updated, r)
		}
	}
	maps.Copy(changes, s.Records.place(updated...))
	return changes
}

// mayServe reports whether a name may still need a removed certificate.
func (s State) mayServe(r storedRecord, now time.Time) bool {
	if r.certificate.hasExpired(now) {
		return false
	}
	for name := range r.Claims {
		if !s.appliesTo(r.record, name) && !s.hasLapsed(r.record, name) || s.Choose(s.needOf(name), now) == r.certificate {
			return true
		}
	}
	return false
}

// plainRecord returns the record of which paths of a site use plain HTTP, and whether the record must be stored. Only a
// newer deploy may switch a path to plain HTTP. This rule keeps nodes from overwriting each other's records forever
// when they lag behind, or expand an entry differently.
func (s State) plainRecord(site Site, now time.Time) (r record, isChanged bool) {
	claim, stored := s.Claims[site.Name], s.Records.get(plainKind, "", site.Name)
	r = record{
		recordID: stored.recordID,
		Time:     now,
		Deploy:   s.Deploys[claim.App],
		App:      claim.App,
		Claims:   map[string]int64{site.Name: claim.Since},
		Paths:    maps.Clone(site.Paths),
	}
	for _, path := range s.PlainPaths(Need{Name: site.Name, Own: site.Own}, slices.Collect(maps.Keys(site.Paths)), now) {
		r.Paths[path] = true
	}
	before := s.schemes(site.Name)
	hasPlain, endsPlain := false, false
	for path, isPlain := range r.Paths {
		hasPlain = hasPlain || isPlain
		endsPlain = endsPlain || before[path] && !isPlain
	}
	if r.Deploy > stored.Deploy {
		return r, (hasPlain || before != nil) && !maps.Equal(r.Paths, before)
	}
	return r, r.Deploy == stored.Deploy && endsPlain && !addsPlain(before, r.Paths)
}

func addsPlain(before, after map[string]bool) bool {
	for path, isPlain := range after {
		if isPlain && !before[path] {
			return true
		}
	}
	return false
}

// ServesRemoved reports whether a name depends on a certificate that a user has removed.
func (s State) ServesRemoved(name string, now time.Time) bool {
	return s.choose(s.needOf(name), now).Kind == removedKind
}
