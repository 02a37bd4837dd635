package deploy

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"sync"

	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/cluster/discovery"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/supervisor"
)

// formerTargets is the folder that holds backups of the files which a set's new templates overwrite. It is next
// to the versions of the set, and exists only during a roll-out.
const formerTargets = "former-targets"

// templateWriter writes the templates of sets, or of apps, during their roll-outs.
type templateWriter struct {
	local *localNode
	// templates and directory are set by Part.Connect.
	templates Templates
	directory *discovery.Directory
	// parent is the folder in the state folder that has a subfolder for each name.
	parent string
	// owns reports whether a template belongs to the named set or app.
	owns func(name string, t config.Template) bool
	// outcomes maps each name to the templateOutcome of its last activation.
	outcomes sync.Map
	// formerSums maps the name of an app to the targetSums of its last trial with a spare.
	formerSums sync.Map
}

func (s *templateWriter) backupFolder(name string) string {
	return s.local.State.Path(filepath.Join(s.parent, name, formerTargets))
}

// templatesOf returns the templates of cfg that are defined in the named set or app.
func (s *templateWriter) templatesOf(name string, cfg *config.Config) []config.Template {
	return slices.DeleteFunc(slices.Clone(cfg.Templates), func(t config.Template) bool {
		return !s.owns(name, t)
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

func (s *templateWriter) targets(name string) []string {
	return s.targetsIn(name, s.local.Supervisor.Loaded())
}

func (s *templateWriter) targetsIn(name string, cfg *config.Config) (targets []string) {
	for _, t := range s.templatesOf(name, cfg) {
		targets = append(targets, t.Target)
	}
	return targets
}

// saveTargets backs up the files that the new set's templates are about to overwrite for the first time. A
// rollback needs the backups, because no previous template can regenerate these files.
func (s *templateWriter) saveTargets(name string, before *config.Config) error {
	for _, target := range targetsOnlyOf(s.templatesOf(name, s.local.configuration()), before) {
		if err := s.templates.SaveTarget(target, s.backupFolder(name)); err != nil {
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
func (s *templateWriter) writeTemplates(t rollout.Task, before, after *config.Config) error {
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
		outcome = s.writeAndCheck(s.local.ctx, name, checked, restore)
	}
	s.outcomes.Store(name, outcome)
	return outcome.err
}

// writeAndCheck renders all templates of the node, and returns the outcome for those in checked.
func (s *templateWriter) writeAndCheck(ctx context.Context, name string, checked []config.Template,
	restore []string) templateOutcome {
	failed, err := s.templates.Write(ctx, restore, s.backupFolder(name))
	outcome := templateOutcome{err: err}
	if err != nil {
		return outcome
	}
	for _, t := range checked {
		if err := failed[t.Name]; err != nil {
			err = fmt.Errorf("template:%s is not applied: %w", t.Name, quoteCheck(err))
			outcome.err = errors.Join(outcome.err, err)
		} else {
			outcome.written = append(outcome.written, t.Target)
		}
	}
	return outcome
}

// lastTemplates returns the result of rendering the templates when the named set was last activated.
func (s *templateWriter) lastTemplates(name string) templateOutcome {
	value, _ := s.outcomes.Load(name)
	outcome, _ := value.(templateOutcome)
	return outcome
}

// writtenTargets returns the files that the named set's templates generated when the set was last activated.
func (s *templateWriter) writtenTargets(name string) []string { return s.lastTemplates(name).written }

// checkTemplates renders the templates of a set again with the current service endpoints, and returns their
// errors.
func (s *templateWriter) checkTemplates(ctx context.Context, name string) error {
	checked := s.templatesOf(name, s.local.Supervisor.Loaded())
	if len(checked) == 0 {
		return nil
	}
	return s.writeAndCheck(ctx, name, checked, nil).err
}

// applyLoaded writes the templates of a version that the daemon has just read, and then updates their readers and
// the affected groups.
func (s *templateWriter) applyLoaded(
	t rollout.Task, readers *supervisor.Readers, before *config.Config, isAffected func(group string) bool,
) error {
	name := t.Rollout.Subject.Name()
	after := s.local.Supervisor.Loaded()
	err := s.writeTemplates(t, before, after)
	targets := s.targets(name)
	if t.Action == rollout.Rollback {
		targets = append(targets, targetsOnlyOf(s.templatesOf(name, before), after)...)
		s.keepReadersOfRestored(t, readers, targets)
	}
	// If a template fails during a trial, no program is changed. The rollback that follows restores the
	// generated files.
	if err != nil && t.Action == rollout.Try && !t.Rollout.IsFinal {
		readers.Discard(targets)
		return err
	}
	readers.Update(targets, isAffected)
	// In a rollback or a catch-up, the version is in use even if its templates fail. commit reports their errors.
	return nil
}
