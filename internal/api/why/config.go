package why

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/api/control"
	"github.com/supvisors/supvisors/internal/api/faults"
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/config/lint"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/lib/shellword"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor"
)

const (
	// configReviewTimeout limits how long ops.why waits for the configuration files, whose disk may hang.
	configReviewTimeout = 2 * time.Second
	// maxLintedSections limits the work for a name such as "all", because each run of the checks parses all programs.
	maxLintedSections = 20
)

// reviewConfig returns the notes about the programs that a name selects in the files of this node. The programs need
// not be loaded. An app has no notes, because its deploy has checked and loaded it.
func (x *Explainer) reviewConfig(ctx context.Context, name string) []ops.ConfigNote {
	isDeployed := func(p *cluster.ProgramView) bool { return p.Definition.Version > 0 }
	programs := x.deps.Scheduler.View().ProgramsOf(process.ParseNamespec(name).Group)
	if slices.ContainsFunc(programs, isDeployed) {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, configReviewTimeout)
	defer cancel()
	review := configReview{sup: x.deps.Supervisor, name: name, client: caller.From(ctx), maySeeSecrets: faults.MaySeeSecrets(ctx)}
	found := make(chan []ops.ConfigNote, 1)
	select {
	case x.configReviewSlot <- struct{}{}:
		go func() {
			found <- review.collectNotes(x.deps.ReadConfig(""))
			<-x.configReviewSlot
		}()
	case <-ctx.Done():
	}
	select {
	case notes := <-found:
		return notes
	case <-ctx.Done():
		return []ops.ConfigNote{{Text: "the configuration files were not checked, because reading them takes too long"}}
	}
}

// A configReview finds the notes about one name for one caller.
type configReview struct {
	sup *supervisor.Supervisor
	// name is a process, a program, a group, a pattern or "all".
	name          string
	client        caller.Caller
	maySeeSecrets bool
}

// A programProcess identifies a process within the configuration, in which a program may belong to several groups.
type programProcess struct{ program, process string }

// collectNotes takes the result of reading the files.
func (r configReview) collectNotes(fresh *config.Config, err error) []ops.ConfigNote {
	if err != nil {
		cause := "run supvisors check to see why"
		if invalid, ok := errors.AsType[*config.Error](err); ok && r.client.Programs == "" {
			cause = invalid.Problems[0].String()
		}
		return []ops.ConfigNote{{Text: "the configuration files cannot be loaded: " + cause}}
	}
	var notes []ops.ConfigNote
	// groups maps each group name to its selected processes. sections holds the possible names of the selected
	// configuration sections.
	groups, sections := map[string][]*process.Spec{}, map[string]bool{r.name: r.client.MayAccess(r.name)}
	isSelected := map[programProcess]bool{}
	for _, g := range slices.Concat(fresh.Groups, r.sup.Active()) {
		for _, spec := range g.Specs {
			key := programProcess{program: spec.Program, process: spec.Name}
			selects := g.App == "" && r.selects(spec)
			isSelected[key] = isSelected[key] || selects
			if selects {
				groups[g.Name] = append(groups[g.Name], spec)
				sections[spec.Program] = true
			}
		}
	}
	for _, problem := range r.findMistakes(fresh, sections, isSelected) {
		notes = append(notes, ops.ConfigNote{Text: problem.String()})
	}
	return slices.Compact(append(notes, r.findChanges(fresh, groups)...))
}

// selects reports whether the name stands for a process that the caller may see.
func (r configReview) selects(spec *process.Spec) bool {
	name := spec.Namespec().String()
	isNamed := control.Selects(r.name, name) || r.name == spec.Group || r.name == spec.Program ||
		process.ParseNamespec(r.name) == programNamespec(spec)
	isMatched := control.IsPattern(r.name) && slices.Contains(control.SelectNames([]string{name}, []string{r.name}), name)
	return (isNamed || isMatched) && r.client.MayAccess(name)
}

func programNamespec(spec *process.Spec) process.Namespec {
	return process.Namespec{Group: spec.Group, Process: spec.Program}
}

// findMistakes returns the errors and warnings that "supvisors check" has for the sections with the given names. It
// does not lint the processes for which isSelected holds false.
func (r configReview) findMistakes(
	fresh *config.Config, names map[string]bool, isSelected map[programProcess]bool,
) []config.Problem {
	// The kind of the section is ignored, because it may be the mistake, as in [programm:web].
	isOtherSection := func(section string) bool {
		_, name, hasName := strings.Cut(section, ":")
		return !hasName || !names[name]
	}
	isUnrelated := func(p config.Problem) bool { return isOtherSection(p.Section) }
	var errs []config.Problem
	for _, broken := range fresh.Broken {
		isNamed := broken.Name == process.ParseNamespec(r.name).Group && r.client.MayAccessAll(broken.Name)
		for _, p := range broken.Problems {
			if isNamed || !isUnrelated(p) {
				errs = append(errs, p)
			}
		}
	}
	doc, machine := fresh.Document(), lint.ThisMachine()
	warnings := slices.DeleteFunc(slices.Clone(fresh.Warnings), isUnrelated)
	errs, warnings = lint.Explain(doc, fresh.Here, machine, errs, warnings)
	found := slices.Concat(errs, warnings)
	sections := slices.DeleteFunc(slices.Clone(doc.Sections()), isOtherSection)
	for _, section := range sections[:min(len(sections), maxLintedSections)] {
		_, program, _ := strings.Cut(section, ":")
		isWanted := func(name string) bool {
			selected, isKnown := isSelected[programProcess{program: program, process: name}]
			return selected || !isKnown
		}
		for _, f := range lint.CheckProcesses(doc, fresh.Here, machine, section, isWanted) {
			isSameOption := func(p config.Problem) bool { return p.Pos == f.Pos && p.Key == f.Key }
			if f.Level >= slog.LevelWarn && !slices.ContainsFunc(found, isSameOption) {
				found = append(found, f.Problem)
			}
		}
	}
	for i, p := range found {
		found[i].Sensitive = p.Sensitive || !r.mayRead(p)
	}
	return found
}

// mayRead reports whether the caller may read the text of a problem. Most texts quote the value of an option.
func (r configReview) mayRead(p config.Problem) bool {
	quotesNoValue := p.Kind == ini.KindUnknownOption || p.Kind == ini.KindUnknownSection
	maySeeValue := r.maySeeSecrets && !config.IsSecretOption(p.Key)
	return quotesNoValue || maySeeValue
}

// findChanges returns a note for each of the processes that an update would change. The processes of one program get
// equal notes.
func (r configReview) findChanges(fresh *config.Config, groups map[string][]*process.Spec) (notes []ops.ConfigNote) {
	plan := func(cfg *config.Config) []supervisor.Planned {
		isOwned := r.sup.OwnedByFiles(cfg)
		// PlanGroups fails only for a group that an update is just removing.
		steps, _ := r.sup.PlanGroups(cfg, func(group string) bool {
			return groups[group] != nil && isOwned(group) && cfg.GroupError(group) == nil
		})
		return steps
	}
	// After update_numprocs, a group differs from its unchanged file on purpose.
	if loaded := r.sup.Loaded(); len(config.ChangedFiles(loaded, fresh)) == 0 && len(plan(loaded)) == 0 {
		return nil
	}
	for _, step := range plan(fresh) {
		specs := groups[step.Namespec.Group]
		i := slices.IndexFunc(specs, func(spec *process.Spec) bool {
			return spec.Namespec() == step.Namespec || programNamespec(spec) == step.Namespec
		})
		if i >= 0 && !step.IsSpared {
			notes = append(notes, describeUnloadedChange(step, specs[i].Group, specs[i].Program, fresh))
		}
	}
	return notes
}

// describeUnloadedChange names the changed options, but no values, which may be secret.
func describeUnloadedChange(step supervisor.Planned, group, program string, fresh *config.Config) ops.ConfigNote {
	file := fresh.ProgramSection(program).File
	change := "changes " + cmp.Or(strings.Join(step.Options, ", "), "the options") + " of "
	switch {
	case step.Action == supervisor.AddAction:
		change = "adds "
	case step.Action == supervisor.RemoveAction && file == "":
		change = "removes "
	case step.Action == supervisor.RemoveAction:
		change = "renames or removes processes of "
	}
	return ops.ConfigNote{
		Text:    cmp.Or(file, "the configuration") + " was changed, but is not loaded: the edit " + change + program,
		Command: "supervisorctl update " + shellword.Quote(group),
	}
}
