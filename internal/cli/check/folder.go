package check

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/discovery/render"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/config/lint"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// isFolder reports whether an argument is meant as a folder. A path that does not exist counts if it has a slash.
// Any other word is a surplus argument, which the daemon refuses too.
func isFolder(arg string) bool {
	info, err := os.Stat(arg)
	if err != nil {
		return strings.Contains(arg, "/")
	}
	return info.IsDir()
}

// checkFolder reports the problems of an app or a set.
func (p *checker) checkFolder(dir string, variants []config.Variant) {
	// The variants share the sections without a nodes option, and so their problems.
	printed := map[config.Problem]bool{}
	report := func(level slog.Level, problems ...config.Problem) {
		for _, problem := range problems {
			if !printed[problem] {
				printed[problem] = true
				p.report(level, problem.Reveal().String())
			}
		}
	}
	machine := lint.ThisMachine()
	for _, v := range variants {
		if v.Document == nil {
			report(slog.LevelError, v.Problems...)
			return
		}
		found, warnings := lint.Explain(v.Document, dir, machine, v.Problems, v.Warnings)
		report(slog.LevelWarn, warnings...)
		report(slog.LevelError, found...)
		report(slog.LevelError, checkOwnTemplates(dir, v.Templates)...)
		for _, f := range lintVariant(dir, v, machine) {
			report(f.Level, f.Problem)
		}
		if v.App != nil {
			report(slog.LevelWarn, config.FindDoubtfulExcludes(v.Document, v.App.Name)...)
		}
	}
	if _, err := os.Stat(filepath.Join(dir, config.AppFile)); err != nil {
		p.checkSetRules(config.Set{Dir: dir}, variants)
	}
}

// lintVariant returns the findings that hold on any node.
func lintVariant(dir string, v config.Variant, machine lint.Machine) []lint.Finding {
	if v.App == nil {
		return lint.CheckText(v.Document, dir, machine)
	}
	app := lint.App{Name: v.App.Name, Document: v.Document, Folder: v.App.Folder, Code: machine.CodeIn(dir)}
	return lint.CheckApp(context.Background(), app, machine)
}

// checkOwnTemplates parses the templates whose sources are in the folder. Other sources are files of the nodes.
func checkOwnTemplates(dir string, templates []config.Template) []config.Problem {
	dir, _ = filepath.Abs(dir) // Loading the folder has reported an error.
	own := slices.DeleteFunc(templates, func(t config.Template) bool { return !strings.HasPrefix(t.Source, dir+"/") })
	_, err := render.Load(&config.Config{Templates: own})
	if invalid, ok := errors.AsType[*config.Error](err); ok {
		return invalid.Problems
	}
	return nil
}

func (p *checker) checkSetRules(set config.Set, variants []config.Variant) {
	paths, _ := set.Files(config.RulesEnding) // Loading the folder has reported an error.
	if len(paths) == 0 {
		return
	}
	loaded, problems := rules.LoadPartly(paths, nil)
	for _, problem := range problems {
		level := slog.LevelError
		if problem.Warning {
			level = slog.LevelWarn
		}
		problem.Warning = false // The report has its own prefix.
		p.report(level, problem.String())
	}
	// The nodes that will get the set are unknown, like nodes that have yet to be discovered.
	p.checkRuleEffects(mergeGroups(variants), cluster.Config{Rules: loaded, Discovery: true})
}

// mergeGroups returns each group of the variants once, with the processes that it has in any of them.
func mergeGroups(variants []config.Variant) (merged []config.Group) {
	specs := map[string][]*process.Spec{}
	isMerged := map[process.Namespec]bool{}
	for _, v := range variants {
		for _, group := range v.Groups {
			for _, spec := range group.Specs {
				if !isMerged[spec.Namespec()] {
					isMerged[spec.Namespec()] = true
					specs[group.Name] = append(specs[group.Name], spec)
				}
			}
		}
	}
	for _, name := range slices.Sorted(maps.Keys(specs)) {
		merged = append(merged, config.Group{Name: name, Specs: specs[name]})
	}
	return merged
}
