package daemon

import (
	"fmt"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/ingress/domain"
)

// domainOption is the line with which a successful CheckUpgrade says that the binary has the ingress.
const domainOption = "domain"

// requireDomainOption returns an error if the node has a domain that the binary at path would not serve. report is the
// output of that binary's CheckUpgrade.
func requireDomainOption(path, report string, cfg *config.Config) error {
	if slices.Contains(strings.Split(report, "\n"), domainOption) {
		return nil
	}
	for _, app := range cfg.Apps {
		if entries := app.Domains(); len(entries) > 0 {
			return fmt.Errorf("%s is too old for the domain %s of the app %s: choose a newer release, "+
				"or first deploy the app without domain", path, entries[0].Name, app.Name)
		}
	}
	return nil
}

// staticOption is the line with which a successful CheckUpgrade says that the binary knows static and redirect_from.
const staticOption = "static"

// requireStaticOption is like requireDomainOption, but for static and redirect_from.
func requireStaticOption(path, report string, cfg *config.Config) error {
	if slices.Contains(strings.Split(report, "\n"), staticOption) {
		return nil
	}
	for _, app := range cfg.Apps {
		if app.HasSiteOptions {
			return fmt.Errorf("%s is too old for static and redirect_from, which the app %s uses: choose a newer "+
				"release, or first deploy the app without these options", path, app.Name)
		}
	}
	return nil
}

// wildcardOption is the line with which a successful CheckUpgrade says that the binary knows wildcards in domain.
const wildcardOption = "wildcard"

// requireWildcardOption is like requireDomainOption, but for wildcards.
func requireWildcardOption(path, report string, cfg *config.Config) error {
	if slices.Contains(strings.Split(report, "\n"), wildcardOption) {
		return nil
	}
	for _, app := range cfg.Apps {
		if slices.ContainsFunc(domain.Names(app.Domains()), domain.IsWildcard) {
			return fmt.Errorf("%s is too old for the wildcard in the domain of the app %s: choose a newer release, "+
				"or first deploy the app without wildcards", path, app.Name)
		}
	}
	return nil
}
