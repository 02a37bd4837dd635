package deploy

import (
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/apps/ingress/static"
	"github.com/supvisors/supvisors/internal/lib/safepath"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/probe"
)

// inspectionTimeout limits the time that a node spends on the warnings about checks.
const inspectionTimeout = 5 * time.Second

// warnAboutChecks returns warnings about processes of an app that have passed their checks, and still may not serve
// a visitor. It inspects one of the checked processes of each program.
func (d *driver) warnAboutChecks(ctx context.Context, checked []process.Namespec) []string {
	var specs []*process.Spec
	isChosen := map[string]bool{}
	for _, p := range d.deps.Supervisor.Processes() {
		isCandidate := p.Spec.IsInApp() && p.Info.State == process.Running && slices.Contains(checked, p.Info.Namespec())
		if isCandidate && !isChosen[p.Spec.QualifiedProgram()] {
			isChosen[p.Spec.QualifiedProgram()] = true
			specs = append(specs, p.Spec)
		}
	}
	ctx, cancel := context.WithTimeout(ctx, inspectionTimeout)
	defer cancel()
	warnings := make([][]string, len(specs))
	var inspections sync.WaitGroup
	for i, spec := range specs {
		inspections.Go(func() {
			warnings[i] = slices.Concat(
				warnAboutRedirects(ctx, spec), d.warnAboutRefusals(ctx, spec), warnAboutHiddenPages(ctx, spec))
		})
	}
	inspections.Wait()
	return limitLines(slices.Concat(warnings...))
}

func warnAboutRedirects(ctx context.Context, spec *process.Spec) (warnings []string) {
	for _, check := range slices.Compact([]process.Check{spec.Ready, spec.Alive}) {
		redirect, ok := probe.FindRedirect(ctx, check, spec.HeadersOf(check))
		if !ok {
			continue
		}
		remedy := "check a page that responds with 200, or set check_headers"
		if redirect.IsToHTTPS {
			remedy = `the redirect leads to HTTPS, so add "X-Forwarded-Proto: https" to check_headers`
		}
		warnings = append(warnings, fmt.Sprintf(
			"warning: %s passes the check %s only by a redirect (HTTP status %d), which does not show that the page works: %s",
			spec.Namespec(), check, redirect.Status, remedy))
	}
	return warnings
}

// warnAboutRefusals connects to a process at the addresses that the clients of its services get.
func (d *driver) warnAboutRefusals(ctx context.Context, spec *process.Spec) (warnings []string) {
	for _, service := range spec.Services {
		for _, e := range d.deps.directory.Services()[service.Name] {
			isOwn := e.Node == d.deps.NodeName && e.Name == spec.Namespec().String() && e.Port == service.Port
			address := net.JoinHostPort(e.Address, strconv.Itoa(e.Port))
			if isOwn && probe.IsRefused(ctx, address) {
				warnings = append(warnings, fmt.Sprintf(
					"warning: %s refuses connections at %s, its address in the service %s: "+
						"make the program listen there, or correct the port of the service", e.Name, address, service.Name))
			}
		}
	}
	return warnings
}

// warnAboutHiddenPages searches the folder of a static program, which prepare may have built, with the rights of the
// program's user. It skips shared data, which is no part of the version.
func warnAboutHiddenPages(ctx context.Context, spec *process.Spec) (warnings []string) {
	if !spec.IsStatic() {
		return nil
	}
	site, siteErr := filepath.EvalSymlinks(spec.Static.Folder)
	version, versionErr := filepath.EvalSymlinks(spec.App.Folder)
	if siteErr != nil || versionErr != nil || !strings.HasPrefix(site+"/", version+"/") {
		return nil
	}
	open := func(name string) (*os.File, error) { return safepath.OpenAs(spec.UID, name) }
	for _, folder := range static.FindHiddenPages(ctx, site, open) {
		warnings = append(warnings, fmt.Sprintf("warning: %s does not serve %.200q, because the name of the folder "+
			"begins with a dot: rename the folder if visitors should see it", spec.QualifiedProgram(), folder+"/index.html"))
	}
	return warnings
}
