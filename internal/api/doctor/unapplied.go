package doctor

import (
	"maps"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/lib/shellword"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor"
)

// UnappliedGroups returns a warning for each group that an update would change. The steps of a group must be adjacent
// in the plan.
func UnappliedGroups(plan []supervisor.Planned) (found []Problem) {
	// An update would stop the spared replicas, which may be the last that serve. sparedReplicas reports them.
	plan = slices.DeleteFunc(slices.Clone(plan), func(step supervisor.Planned) bool { return step.IsSpared })
	for len(plan) > 0 {
		group := plan[0].Namespec.Group
		end := slices.IndexFunc(plan, func(step supervisor.Planned) bool { return step.Namespec.Group != group })
		if end < 0 {
			end = len(plan)
		}
		found = append(found, unappliedGroup(group, plan[:end]))
		plan = plan[end:]
	}
	return found
}

// unappliedGroup returns the warning for the steps of one group. It names options, but no values, which may be secret.
func unappliedGroup(group string, steps []supervisor.Planned) Problem {
	p := Problem{Severity: Warning, Check: Changed, Hint: "supervisorctl update " + shellword.Quote(group)}
	p.Name = process.Namespec{Group: group}.String()
	if len(steps) == 1 {
		p.Name = steps[0].Namespec.String()
	}
	var options, added, removed []string
	stopsProcess := false
	for _, step := range steps {
		stopsProcess = stopsProcess || step.Running
		options = append(options, step.Options...)
		switch step.Action {
		case supervisor.AddAction:
			added = append(added, step.Namespec.Process)
		case supervisor.RemoveAction:
			removed = append(removed, step.Namespec.Process)
		}
	}
	var parts []string
	if len(options) > 0 {
		slices.Sort(options)
		parts = append(parts, "they change "+strings.Join(slices.Compact(options), ", "))
	}
	if len(added) > 0 {
		parts = append(parts, "they add "+strings.Join(added, ", "))
	}
	if len(removed) > 0 {
		parts = append(parts, "they remove "+strings.Join(removed, ", "))
	}
	p.Problem = "the configuration files are not in force"
	if len(parts) > 0 {
		p.Problem += ": " + strings.Join(parts, "; ")
	}
	if stopsProcess {
		p.Hint += " applies them, and stops or restarts the affected processes"
	}
	return p
}

// UnappliedDaemonOptions returns a warning for each daemon option whose value in fresh differs from the value
// in effect. running is the configuration of the last start or reload. launch has the options that were fixed
// when the daemon process started.
func UnappliedDaemonOptions(launch config.Launch, running, fresh *config.Config) (found []Problem) {
	warn := func(problem, hint string) {
		found = append(found, Problem{Severity: Warning, Check: Changed, Problem: problem, Hint: hint})
	}
	launchDiffers := launch.Compare(fresh.Launch())
	for _, key := range slices.Sorted(maps.Keys(launchDiffers)) {
		if launchDiffers[key] {
			warn(key+" of [supervisord] was changed, and a reload does not apply it",
				"systemctl restart supervisor, or supervisorctl shutdown and a new start of supervisord")
		}
	}
	for _, option := range config.PendingRestart(running, fresh) {
		_, isLaunchOption := launchDiffers[option.Key]
		switch {
		case isLaunchOption && option.Section == "supervisord":
		case option.Key == "core_identifiers":
			warn("core_identifiers was changed: the change applies to the voters after reread, "+
				"and to the election of the Master after a restart of supervisord",
				"run supervisorctl reread on all nodes, then reload them one at a time")
		default:
			warn(option.Key+" of ["+option.Section+"] was changed, and takes effect after a restart of supervisord",
				"supervisorctl reload")
		}
	}
	return found
}
