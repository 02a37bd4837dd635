package deploy

import (
	"context"
	"fmt"

	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/process/domain"
)

// checkWildcardClaims checks whether the app claims a domain name that another app's wildcard matches. If so, an admin
// gets a warning, and any other user gets an error.
func (a *apps) checkWildcardClaims(ctx context.Context, name string, cfg *config.Config, found *preflightResult) error {
	app, _ := cfg.App(name)
	for _, takeover := range rollout.FindTakeovers(a.rollouts.snapshot().Rollouts, name, domain.Names(app.Domains())) {
		if !a.local.isAdminHere(caller.From(ctx)) {
			return fmt.Errorf("domain: %s: choose another name, or ask an admin to deploy this version", takeover)
		}
		found.Warnings = append(found.Warnings,
			fmt.Sprintf("domain: %s; this version takes it over, and cannot use the certificate of that app", takeover))
	}
	return nil
}

// checkWildcardCertificates returns an error if the app lacks the certificate for a wildcard that asks for HTTPS. A
// rollback may keep the wildcards that the app has.
func (a *apps) checkWildcardCertificates(q preflightRequest, cfg *config.Config) error {
	if q.IsOfNewcomer { // The secrets of the app arrive only after the join.
		return nil
	}
	last := rolloutFor(a.rollouts.snapshot().Rollouts, q.Subject)
	app, _ := cfg.App(q.Subject.Name())
	for _, e := range app.Domains() {
		if !domain.IsWildcard(e.Name) || e.IsPlain || q.ReusesVersion && rollout.HasClaim(last.CompleteClaims(), e.Name) {
			continue
		}
		if err := a.checkWildcard(q.Subject.Name(), e.Name); err != nil {
			return fmt.Errorf("domain: %w", err)
		}
	}
	return nil
}
