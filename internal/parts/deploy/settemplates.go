package deploy

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/cluster/rollout"
	"github.com/supvisors/supvisors/internal/config"
)

// formerTargets is the folder that holds backups of the files which a set's new templates overwrite. It is next
// to the versions of the set, and exists only during a roll-out.
const formerTargets = "former-targets"

// templatesOf returns the templates of cfg that are defined in the named set.
func (s *sets) templatesOf(name string, cfg *config.Config) []config.Template {
	return slices.DeleteFunc(slices.Clone(cfg.Templates), func(t config.Template) bool {
		return !strings.HasPrefix(t.Pos.File, s.path(name)+"/")
	})
}

// targetsOnlyOf returns the output paths of the given templates, except those that a template in other also
// writes.
func targetsOnlyOf(templates []config.Template, other *config.Config) (targets []string) {
	for _, t := range templates {
		if !slices.ContainsFunc(other.Templates, func(o config.Template) bool { return o.Target == t.Target }) {
			targets = append(targets, t.Target)
		}
	}
	return targets
}

func (s *sets) targets(name string) (targets []string) {
	for _, t := range s.templatesOf(name, s.deps.Supervisor.Loaded()) {
		targets = append(targets, t.Target)
	}
	return targets
}

// saveTargets backs up the files that the new set's templates are about to overwrite for the first time. A
// rollback needs the backups, because no previous template can regenerate these files.
func (s *sets) saveTargets(name string, before *config.Config) error {
	for _, target := range targetsOnlyOf(s.templatesOf(name, s.configuration()), before) {
		if err := s.deps.templates.SaveTarget(target, s.path(name, formerTargets)); err != nil {
			return fmt.Errorf("the target %s cannot be saved for a rollback: %w", target, err)
		}
	}
	return nil
}

// templateOutcome is the result of rendering the templates of a set on this node.
type templateOutcome struct {
	written []string // written lists the generated files that are up to date.
	err     error    // err explains why the other templates were not applied.
}

// writeTemplates renders the templates after the configuration was reread, and returns the errors of those in
// the task's set. In a rollback, it also restores the files that saveTargets backed up.
func (s *sets) writeTemplates(t rollout.Task, before, after *config.Config) error {
	name := t.Rollout.Subject.Name()
	checked := s.templatesOf(name, after)
	var restore []string
	var outcome templateOutcome
	if t.Action == rollout.Rollback {
		restore = targetsOnlyOf(s.templatesOf(name, before), after)
	}
	if len(checked)+len(restore) > 0 {
		// A rollback checks only the files that the trial wrote. The other files still have their previous
		// content.
		if t.Action == rollout.Rollback {
			changed := s.writtenTargets(name)
			checked = slices.DeleteFunc(checked, func(t config.Template) bool {
				return !slices.Contains(changed, t.Target)
			})
		}
		outcome = s.writeAndCheck(s.ctx, name, checked, restore)
	}
	s.templates.Store(name, outcome)
	return outcome.err
}

// writeAndCheck renders all templates of the node, and returns the outcome for those in checked.
func (s *sets) writeAndCheck(ctx context.Context, name string, checked []config.Template,
	restore []string) templateOutcome {
	failed, err := s.deps.templates.Write(ctx, restore, s.path(name, formerTargets))
	outcome := templateOutcome{err: err}
	if err != nil {
		return outcome
	}
	for _, t := range checked {
		if err := failed[t.Name]; err != nil {
			outcome.err = errors.Join(outcome.err, fmt.Errorf("template:%s is not applied: %w", t.Name, err))
		} else {
			outcome.written = append(outcome.written, t.Target)
		}
	}
	return outcome
}

// lastTemplates returns the result of rendering the templates when the named set was last activated.
func (s *sets) lastTemplates(name string) templateOutcome {
	value, _ := s.templates.Load(name)
	outcome, _ := value.(templateOutcome)
	return outcome
}

// writtenTargets returns the files that the named set's templates generated when the set was last activated.
func (s *sets) writtenTargets(name string) []string { return s.lastTemplates(name).written }

// checkTemplates renders the templates of a set again with the current service endpoints, and returns their
// errors.
func (s *sets) checkTemplates(ctx context.Context, name string) error {
	checked := s.templatesOf(name, s.deps.Supervisor.Loaded())
	if len(checked) == 0 {
		return nil
	}
	return s.writeAndCheck(ctx, name, checked, nil).err
}
