package ingress

import (
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/apps/ingress/acme"
	"github.com/supvisors/supvisors/internal/apps/ingress/route"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process/domain"
)

// This file decides when a name of redirect_from serves the app itself, because its redirect would lead to a name that
// browsers cannot open.

// findHeldRedirects returns the value of route.Table.HeldRedirects. A node without HTTPS needs it too, for the requests
// that its peers pass on.
func (s certificateState) findHeldRedirects(
	table *route.Table, local cluster.HTTPSReport, ownOf func(app string) *acme.Certificate,
) (names []string) {
	entries := entriesByName(table.Programs)
	for _, p := range table.Programs {
		for _, e := range p.AllEntries() {
			if e.RedirectTo == "" || slices.Contains(names, e.Name) {
				continue
			}
			_, isNeeded := s.findNeed(e.RedirectTo)
			if (isNeeded || local.Serves(e.RedirectTo)) && s.isRedirectHeld(e, entries[e.RedirectTo], ownOf(p.App)) {
				names = append(names, e.Name)
			}
		}
	}
	return names
}

// isRedirectHeld reports whether browsers can open the name in from, but cannot open the name to which it redirects.
// targets lists the domain entries of that second name.
func (s certificateState) isRedirectHeld(from domain.Entry, targets []domain.Entry, own *acme.Certificate) bool {
	source, target := acme.Need{Name: from.Name, Own: own}, acme.Need{Name: from.RedirectTo, Own: own}
	if s.ServesBrowsers(target, time.Now()) {
		return false
	}
	if !from.IsPlain && s.ServesBrowsers(source, time.Now()) {
		return true
	}
	// A visitor without HTTPS can follow the redirect if the target stays plain.
	plainPaths := s.findPlainPaths(target, targets)
	needsHTTPS := func(e domain.Entry) bool { return !e.IsPlain && !slices.Contains(plainPaths, e.Path) }
	isPlain := from.IsPlain || s.findPlainPaths(source, []domain.Entry{from}) != nil
	return isPlain && slices.ContainsFunc(targets, needsHTTPS)
}

// describeHeldRedirects returns text to append to the certificate problem of n.Name. The text lists the names that
// serve the app instead of redirecting to n.Name, and is "" if there are none.
func (s certificateState) describeHeldRedirects(n acme.Need, options *config.Ingress) (text string) {
	targets := s.entriesOf(n)
	for _, p := range s.source.ProgramsOf(s.programs[n.Name].Group) {
		for _, e := range currentWeb(p).Domains {
			if e.RedirectTo != n.Name || !s.isRedirectHeld(e, targets, n.Own) {
				continue
			}
			// Behind a trusted proxy, the ingress holds only the redirects of names with a certificate.
			if len(options.TrustedProxies) == 0 || s.ServesBrowsers(acme.Need{Name: e.Name, Own: n.Own}, time.Now()) {
				text += "; " + e.Name + " serves the app, without a redirect, until " +
					n.Name + " has a certificate for browsers"
			}
		}
	}
	return text
}
