package horizon

import (
	"cmp"
	"context"
	"runtime"
	"slices"
	"sort"
	"strconv"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/rest/agent"
	"github.com/supvisors/supvisors/rules"
)

// application describes a group from the configuration alone. It does not set the field Suspended.
func (a *Agent) application(group string) agent.Application {
	return agent.Application{
		Name:         group,
		URL:          a.options.ServiceURLs[group],
		Organization: a.options.Organization,
		Version:      a.serviceVersion(group, a.sup.AppVersion(group)),
	}
}

// serviceVersion returns the version that the API shows for a group. appVersion is 0 outside an app.
func (a *Agent) serviceVersion(group string, appVersion int) string {
	version := defaultVersion
	if appVersion > 0 {
		version = strconv.Itoa(appVersion) + ".0.0"
	}
	return cmp.Or(a.options.ServiceVersions[group], version)
}

// Application returns the API's description of a group, including whether it is suspended.
func (a *Agent) Application(group string) agent.Application {
	app := a.application(group)
	g, err := a.sup.Group(group)
	app.Suspended = err == nil && a.isSuspended(g)
	return app
}

// isSuspended reports whether all programs of a group are disabled.
func (a *Agent) isSuspended(g supervisor.Group) bool {
	var disabled []bool
	for _, p := range g.Processes {
		disabled = append(disabled, p.Info.Disabled)
	}
	for _, p := range a.sup.ReplicatedPrograms() {
		if p.Group == g.Name {
			disabled = append(disabled, p.IsDisabled)
		}
	}
	return len(disabled) > 0 && !slices.Contains(disabled, false)
}

// Applications implements agent.Agent.
func (a *Agent) Applications() []agent.Application {
	var all []agent.Application
	for _, g := range a.sup.Groups() {
		app := a.application(g.Name)
		app.Suspended = a.isSuspended(g)
		all = append(all, app)
	}
	sort.Slice(all, func(i, j int) bool { return all[i].Name < all[j].Name })
	return all
}

// dependenciesOf returns the managed applications that come before group in the start sequence.
func (a *Agent) dependenciesOf(group string) (before []agent.ServiceDependency) {
	view := a.cluster.View()
	app := view.Application(group)
	if app == nil {
		return nil
	}
	for _, other := range view.Applications {
		if other.Rules.StartSequence > 0 && other.Rules.StartSequence < app.Rules.StartSequence {
			needed := a.application(other.Name)
			before = append(before, needed.Dependency())
		}
	}
	return before
}

// Policies implements agent.Agent.
func (a *Agent) Policies(context.Context) ([]agent.Policy, error) {
	err := a.requireRegistered()
	if err != nil {
		return nil, err
	}
	view := a.cluster.View()
	properties := nodeProperties(view.Self)
	var all []agent.Policy
	for _, app := range a.Applications() {
		p := agent.Policy{Application: app, Properties: properties}
		if seen := view.Application(app.Name); seen != nil {
			p.Exclusive = seen.Rules.Distribution != rules.AllInstances
			p.Rules, err = a.rulesOf(app.Name)
			if err != nil {
				return nil, err
			}
		}
		all = append(all, p)
	}
	return all, nil
}

func (a *Agent) rulesOf(group string) (any, error) {
	if a.cfg.Rules == nil {
		return nil, nil
	}
	return a.cfg.Rules(group)
}

// nodeProperties returns the node properties that placement can use. The memory size is in MB.
func nodeProperties(self *cluster.InstanceView) []agent.NodeProperty {
	properties := []agent.NodeProperty{{Name: "cpus", Value: runtime.NumCPU()}}
	var info unix.Sysinfo_t
	if err := unix.Sysinfo(&info); err == nil { // On error, the memory size is left out.
		properties = append(properties, agent.NodeProperty{
			Name:  "ram",
			Value: uint64(info.Totalram) * uint64(info.Unit) >> 20,
		})
	}
	return append(properties, agent.NodeProperty{Name: "stereotypes", Value: append([]string{}, self.Stereotypes...)})
}
