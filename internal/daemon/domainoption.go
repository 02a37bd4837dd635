package daemon

import (
	"fmt"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/config"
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
