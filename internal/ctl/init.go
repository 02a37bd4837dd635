package ctl

import (
	"cmp"
	"context"
	"path/filepath"
	"strings"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/ctl/console"
	"github.com/supvisors/supvisors/internal/ctl/scaffold"
	"github.com/supvisors/supvisors/internal/lib/shellword"
	"github.com/supvisors/supvisors/internal/process/domain"
	"github.com/supvisors/supvisors/rpc"
)

var initFlags = []flag{
	{long: "name", kind: rpc.String, placeholder: "NAME", description: "the name of the app; by default, the folder's name"},
	{long: "domain", kind: rpc.String, placeholder: "NAME", description: "serve the program web at this domain"},
}

func validateInit(in *invocation) *usageError {
	if err := config.CheckName(in.text("name")); err != nil && in.flagValues["name"] != nil {
		return in.usageErrorf("--name: %s", err)
	}
	domains, err := domain.ParseList(in.text("domain"))
	if err != nil {
		return in.usageErrorf("--domain: %s", err)
	}
	if len(domains) == 0 && in.flagValues["domain"] != nil {
		return in.usageErrorf("--domain needs a name, such as shop.example.com")
	}
	return nil
}

func initApp(ctx context.Context, c *control, in *invocation) error {
	folder := "."
	if len(in.names) > 0 {
		folder = filepath.Clean(in.names[0])
	}
	domains, _ := domain.ParseList(in.text("domain")) // validateInit has reported an error.
	report, err := scaffold.Create(ctx, scaffold.Options{Folder: folder, Name: in.text("name"), Domains: domains})
	if err != nil {
		c.failOnStderr(exitGeneric, "init: %s", console.Sanitize(err.Error()))
		return nil
	}
	var next []string
	if report.EnvFile != "" {
		next = append(next, "supervisorctl secret import "+report.App+" "+shellword.Quote(report.EnvFile))
	}
	if folder == "." {
		next = append(next, "supervisorctl deploy")
	} else {
		next = append(next, "supervisorctl deploy "+shellword.Quote(folder))
	}
	c.printf("Wrote %s for the app %s (%s).", console.Sanitize(report.Path), report.App,
		cmp.Or(strings.Join(report.Sources, ", "), "a skeleton"))
	c.printTitledList("Assumed:", "- ", report.Assumptions)
	c.printf("\nThe hosts must have: %s", cmp.Or(strings.Join(report.HostTools, ", "), "only what the app itself calls"))
	c.printTitledList("Before you deploy:", "- ", report.Tasks)
	c.printTitledList("Next:", "", next)
	return nil
}

// printTitledList prints nothing for an empty list.
func (c *control) printTitledList(title, bullet string, items []string) {
	if len(items) > 0 {
		c.printf("\n%s", title)
	}
	for _, item := range items {
		c.printf("  %s%s", bullet, console.Sanitize(item))
	}
}
