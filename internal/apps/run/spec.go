package run

import (
	"cmp"
	"context"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/lib/posix"
	"github.com/supvisors/supvisors/internal/lib/secret"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rpc"
)

// findSpec returns the settings for a command on this node, or why the caller may not run it here.
func (p *Part) findSpec(ctx context.Context, appName, program string) (*process.Spec, error) {
	ctx, err := p.deps.Gate.AdmitContext(ctx)
	if err != nil {
		return nil, err
	}
	if err := authorize(ctx, appName); err != nil {
		return nil, err
	}
	if err := p.deps.Scheduler.View().CheckDataNode(appName); err != nil {
		return nil, err
	}
	cfg := p.deps.Supervisor.Loaded()
	if err := cfg.AppError(appName); err != nil {
		return nil, fmt.Errorf("%s cannot load the app: %w", p.deps.NodeName, err)
	}
	app, ok := cfg.App(appName)
	if !ok {
		return nil, fmt.Errorf("%s has no app %.100q: see supervisorctl apps", p.deps.NodeName, appName)
	}
	var programs []*config.ReplicaTemplate
	for _, group := range cfg.Groups {
		if group.App == app.Name {
			programs = append(programs, group.Replicated...)
		}
	}
	isAdmin := rpc.Permit(ctx, rpc.Admin) == nil
	if program == "" {
		app.Environment = slices.Concat(cfg.EnvironmentForApps(), app.Environment)
		return buildAppSpec(app, programs, isAdmin)
	}
	i := slices.IndexFunc(programs, func(t *config.ReplicaTemplate) bool { return t.Program == program })
	if i < 0 {
		return nil, fmt.Errorf("%s has no program %.100q on %s; it has: %s",
			app.Name, program, p.deps.NodeName, listNames(programs))
	}
	port := 0
	if view, _ := p.deps.Scheduler.View().FindReplicas(programs[i].Name()); view != nil {
		port = view.Options.Port // Only the scheduler knows the result of port=auto.
	}
	spec, err := programs[i].Spec(0, port)
	if err == nil && !isAdmin && !hasUserOfApp(spec, app) {
		return nil, rpc.NewFault(rpc.Forbidden,
			fmt.Sprintf("%s runs as %s and not as the app's user, so run requires the admin role", program, spec.User))
	}
	return spec, err
}

func hasUserOfApp(spec *process.Spec, app config.App) bool {
	return posix.EffectiveUID(spec.UID) == posix.EffectiveUID(app.UID)
}

// buildAppSpec returns the settings for a command that names no program. An operator gets no more than by naming one.
func buildAppSpec(app config.App, programs []*config.ReplicaTemplate, isAdmin bool) (*process.Spec, error) {
	version := process.EnvVar{Name: process.ReleaseVariable, Value: secret.String(strconv.Itoa(app.Version))}
	spec := &process.Spec{
		Group:       app.Name,
		Directory:   app.Folder,
		User:        app.User,
		UID:         app.UID,
		Umask:       -1,
		Environment: append(slices.Clone(app.Environment), version),
		App:         app.ForProcess(),
	}
	spec.EnvFiles = app.EnvFiles
	var candidates []*process.Spec
	for _, t := range programs {
		if hasUserOfApp(t.First, app) {
			candidates = append(candidates, t.First)
			spec.ServerURL = t.First.ServerURL
		}
	}
	if slices.ContainsFunc(candidates, func(other *process.Spec) bool { return isConfinedAlike(spec, other) }) {
		return spec, nil
	}
	if len(candidates) > 0 {
		confined := *spec
		confined.Limits = candidates[0].Limits
		confined.Resources = candidates[0].Resources
		confined.Protection = candidates[0].Protection
		if !slices.ContainsFunc(candidates, func(other *process.Spec) bool { return !isConfinedAlike(&confined, other) }) {
			return &confined, nil
		}
	}
	if isAdmin {
		return spec, nil
	}
	return nil, rpc.NewFault(rpc.Forbidden, fmt.Sprintf(
		"the programs of %s have their own users, limits or protection. Name one as %[1]s:PROGRAM: %s",
		app.Name, listNames(programs)))
}

// isConfinedAlike reports whether commands with the two specs would have the same limits and protection.
func isConfinedAlike(a, b *process.Spec) bool {
	resources := a.Resources
	resources.KillTree = b.KillTree
	resources.MemoryRestart = b.MemoryRestart
	// The option protect makes the working directory writable.
	return slices.Equal(a.Limits, b.Limits) && reflect.DeepEqual(resources, b.Resources) &&
		reflect.DeepEqual(a.Protection, b.Protection) && (!a.Protection.Protect || a.Directory == b.Directory)
}

func listNames(programs []*config.ReplicaTemplate) string {
	var names []string
	for _, t := range programs {
		names = append(names, t.Program)
	}
	return cmp.Or(strings.Join(names, ", "), "none")
}
