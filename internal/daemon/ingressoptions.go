package daemon

import (
	"fmt"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process/domain"
)

// ingressOptions lists the options of apps that the ingress of an older binary may lack.
var ingressOptions = []struct {
	// line is the line with which a successful CheckUpgrade says that the binary knows the option.
	line string
	// name is what a user must remove from the app file.
	name string
	// describeUse returns "" if the app does not use the option.
	describeUse func(config.App) string
}{
	{line: "domain", name: "domain", describeUse: func(app config.App) string {
		if entries := app.Domains(); len(entries) > 0 {
			return "the domain " + entries[0].Name + " of the app " + app.Name
		}
		return ""
	}},
	{line: "static", name: "these options", describeUse: func(app config.App) string {
		if app.HasSiteOptions {
			return "static and redirect_from, which the app " + app.Name + " uses"
		}
		return ""
	}},
	{line: "wildcard", name: "wildcards", describeUse: func(app config.App) string {
		if slices.ContainsFunc(domain.Names(app.Domains()), domain.IsWildcard) {
			return "the wildcard in the domain of the app " + app.Name
		}
		return ""
	}},
}

// requireIngressOptions returns an error if an app uses an option that the binary at path lacks. report is the output
// of that binary's CheckUpgrade.
func requireIngressOptions(path, report string, cfg *config.Config) error {
	known := strings.Split(report, "\n")
	for _, option := range ingressOptions {
		for _, app := range cfg.Apps {
			if use := option.describeUse(app); use != "" && !slices.Contains(known, option.line) {
				return fmt.Errorf("%s is too old for %s: choose a newer release, or first deploy the app without %s",
					path, use, option.name)
			}
		}
	}
	return nil
}
