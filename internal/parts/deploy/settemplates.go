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

// formerTargets is the folder, beside the versions of a set, that keeps the files which the set's new templates
// replace. It exists only during a roll-out.
const formerTargets = "former-targets"

// templatesOf returns the templates that a configuration has from the set of that name.
func (s *sets) templatesOf(name string, cfg *config.Config) []config.Template {
	return slices.DeleteFunc(slices.Clone(cfg.Templates), func(t config.Template) bool {
		return !strings.HasPrefix(t.Pos.File, s.path(name)+"/")
	})
}

// targetsOnlyOf returns the targets of templates that no template of other writes.
func targetsOnlyOf(templates []config.Template, other *config.Config) (targets []string) {
	for _, t := range templates {
		if !slices.ContainsFunc(other.Templates, func(o config.Template) bool { return o.Target == t.Target }) {
			targets = append(targets, t.Target)
		}
	}
	return targets
}

func (s *sets) targets(name string) (targets []string) {
	for _, t := range s.templatesOf(name, s.base.Supervisor.Loaded()) {
		targets = append(targets, t.Target)
	}
	return targets
}

// saveTargets keeps the files that the set in use is about to write for the first time. No former template could
// write them again in a rollback.
func (s *sets) saveTargets(name string, before *config.Config) error {
	for _, target := range targetsOnlyOf(s.templatesOf(name, s.configuration()), before) {
		if err := s.base.Templates.SaveTarget(target, s.path(name, formerTargets)); err != nil {
			return fmt.Errorf("the target %s cannot be saved for a rollback: %w", target, err)
		}
	}
	return nil
}

// templateOutcome is what became of the templates of a set on this node.
type templateOutcome struct {
	written []string // the targets that are up to date
	err     error    // why the others are not
}

// writeTemplates brings the targets up to date after a reread, and returns why templates of the task's set are not
// applied. In a rollback, it also restores the files that saveTargets has kept.
func (s *sets) writeTemplates(t rollout.Task, before, after *config.Config) error {
	name := t.Rollout.Subject.Name()
	judged := s.templatesOf(name, after)
	var restore []string
	var outcome templateOutcome
	if t.Action == rollout.Undo {
		restore = targetsOnlyOf(s.templatesOf(name, before), after)
	}
	if len(judged)+len(restore) > 0 {
		if t.Action == rollout.Undo { // A target that the trial could not write has its former text anyway.
			changed := s.writtenTargets(name)
			judged = slices.DeleteFunc(judged, func(t config.Template) bool {
				return !slices.Contains(changed, t.Target)
			})
		}
		outcome = s.writeAndJudge(s.ctx, name, judged, restore)
	}
	s.templates.Store(name, outcome)
	return outcome.err
}

// writeAndJudge writes all templates of the node, and returns the outcome for those in judged.
func (s *sets) writeAndJudge(ctx context.Context, name string, judged []config.Template,
	restore []string) templateOutcome {
	failed, err := s.base.Templates.Write(ctx, restore, s.path(name, formerTargets))
	outcome := templateOutcome{err: err}
	if err != nil {
		return outcome
	}
	for _, t := range judged {
		if err := failed[t.Name]; err != nil {
			outcome.err = errors.Join(outcome.err, fmt.Errorf("template:%s is not applied: %w", t.Name, err))
		} else {
			outcome.written = append(outcome.written, t.Target)
		}
	}
	return outcome
}

// lastTemplates returns the outcome for the templates in the last change of a set.
func (s *sets) lastTemplates(name string) templateOutcome {
	value, _ := s.templates.Load(name)
	outcome, _ := value.(templateOutcome)
	return outcome
}

// writtenTargets returns the targets of a set's templates that its last change has written and judged on this node.
func (s *sets) writtenTargets(name string) []string { return s.lastTemplates(name).written }

// judgeTemplates writes the templates of a set once more, with the endpoints that its programs have by now.
func (s *sets) judgeTemplates(ctx context.Context, name string) error {
	judged := s.templatesOf(name, s.base.Supervisor.Loaded())
	if len(judged) == 0 {
		return nil
	}
	return s.writeAndJudge(ctx, name, judged, nil).err
}
