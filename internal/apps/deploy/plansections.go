package deploy

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/cluster/discovery/render"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/supervisor"
)

// sectionValues holds the option values of template and notify sections, by section and option. The values may
// be secret.
type sectionValues map[string]map[string]string

// valuesOf returns the options of the template and notify sections of a configuration. A template's source is
// represented by the hash of its content, because its path differs in each version of a set.
func valuesOf(cfg *config.Config, templates []render.Template) sectionValues {
	all := sectionValues{}
	for _, t := range templates {
		all["template:"+t.Name] = map[string]string{"source": t.SourceSum, "target": t.Target, "check": t.Check}
	}
	for _, n := range cfg.Notify {
		all["notify:"+n.Name] = map[string]string{
			"when":    fmt.Sprint(n.When, n.FollowsProblems),
			"names":   fmt.Sprint(n.Names),
			"command": n.Command,
			"url":     n.URL.Reveal(),
			"gather":  n.Gather.String(),
		}
	}
	return all
}

// sectionSteps returns a step for each section that is new, changed or removed.
func sectionSteps(node string, before, after sectionValues) (steps []ops.PlanStep) {
	sections := slices.AppendSeq(slices.Collect(maps.Keys(before)), maps.Keys(after))
	slices.Sort(sections)
	for _, section := range slices.Compact(sections) {
		was, is := before[section], after[section]
		step := ops.PlanStep{Node: node, Name: "[" + section + "]", Options: []string{}}
		switch {
		case was == nil:
			step.Action = string(supervisor.AddAction)
		case is == nil:
			step.Action = string(supervisor.RemoveAction)
		case maps.Equal(was, is):
			continue
		default:
			step.Action = string(supervisor.ChangeAction)
			step.Options = slices.DeleteFunc(slices.Sorted(maps.Keys(is)),
				func(key string) bool { return was[key] == is[key] })
		}
		steps = append(steps, step)
	}
	return steps
}

// planRewrite adds a plan step for a template that previously failed to apply, so that applying an unchanged
// set retries the template.
func planRewrite(node, section string, reason error, found *preflightResult) {
	found.Warnings = append(found.Warnings, section+" is not applied: "+base.OneLine(reason.Error()))
	step := ops.PlanStep{
		Node: node, Name: "[" + section + "]", Action: string(supervisor.ChangeAction), Options: []string{"target"},
	}
	if !slices.ContainsFunc(found.Steps, func(other ops.PlanStep) bool { return other.Name == step.Name }) {
		found.Steps = append(found.Steps, step)
	}
}

// planSections plans the template and notify sections of a version, and renders its templates without writing them.
func (s *templateWriter) planSections(
	ctx context.Context, before, after *config.Config, isOwn func(*render.Template) bool, found *preflightResult,
) error {
	templates, err := render.Load(after)
	if err != nil {
		return err
	}
	former, _ := render.Load(before) // If a former source cannot be read any more, the templates count as new.
	node := s.local.NodeName
	found.Steps = append(found.Steps, sectionSteps(node, valuesOf(before, former), valuesOf(after, templates))...)
	unapplied := s.templates.Unapplied()
	for i := range templates {
		t := &templates[i]
		if !isOwn(t) {
			continue
		}
		if err := unapplied[t.Name]; err != nil {
			planRewrite(node, "template:"+t.Name, err, found)
		}
		if err := t.Probe(ctx, node, s.directory.Services()); err != nil {
			problem := config.Problem{Pos: t.Pos, Section: "template:" + t.Name, Key: "source", Text: err.Error()}
			found.Errors = append(found.Errors, problem.String())
		}
	}
	return nil
}
