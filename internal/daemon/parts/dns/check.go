package dns

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/child"
	"github.com/supvisors/supvisors/internal/supervisor/sandbox"
)

// checkTimeout is how long the check command of a template may run.
const checkTimeout = 10 * time.Second

// runCheck runs the check command of a template. In an app, it has the rights of the program that reads the target.
func (t *Templates) runCheck(ctx context.Context, tmpl *config.Template) error {
	cfg := t.deps.Supervisor.Loaded()
	app, _ := cfg.App(tmpl.App.Name)
	command, err := child.Once{
		Section: "template:" + tmpl.Name,
		Option:  "check",
		Line:    tmpl.Check,
		Shell:   app.Shell,
		Limit:   checkTimeout,
	}.InApp(ctx, tmpl.App, app.Environment, app.EnvFiles)
	if err != nil {
		return fmt.Errorf("check: %w", err)
	}
	subject := "check"
	if reader := findReader(cfg, tmpl); reader != nil {
		if dir, ok := safeCheckFolder(tmpl, reader); ok {
			var release func()
			command.Dir = dir
			command, release = t.deps.Supervisor.LendRights(command, reader)
			defer release()
		} else {
			subject = fmt.Sprintf("check (run as the app's user and not as %s, because it may use the app's files)", reader.User)
		}
	}
	if err := t.deps.Children.RunOnce(ctx, command); err != nil {
		return fmt.Errorf("%s: %w", subject, err)
	}
	return nil
}

// findReader returns the program of a template's app that watches the target or names it in its command, or nil.
// Among several, it prefers the first that has more rights than the app's user.
func findReader(cfg *config.Config, tmpl *config.Template) (reader *process.Spec) {
	group, ok := cfg.Group(tmpl.App.Name)
	if !ok || group.App == "" {
		return nil
	}
	matchesTarget := func(pattern string) bool {
		matches, _ := filepath.Match(pattern, tmpl.Target) // The loader has checked the pattern.
		return matches
	}
	for _, spec := range group.SpecsToCheck() {
		namesTarget := func(word string) bool { return isTarget(tmpl, resolve(spec.Directory, word)) }
		if !slices.ContainsFunc(spec.OnChange, matchesTarget) && !slices.ContainsFunc(wordsOf(spec.Command), namesTarget) {
			continue
		}
		if p := spec.Protection; spec.UID != spec.App.UID || p.Groups != nil || p.Capabilities != nil && *p.Capabilities != 0 {
			return spec
		}
		if reader == nil {
			reader = spec
		}
	}
	return reader
}

// safeCheckFolder returns the folder in which a check runs with the rights of reader. ok is false if the app's
// operators, who control all files of the app, could thereby run code as a user that they do not control yet.
func safeCheckFolder(tmpl *config.Template, reader *process.Spec) (dir string, ok bool) {
	app, readerWords := tmpl.App, wordsOf(reader.Command)
	runsCodeOfApp := len(readerWords) > 0 && strings.Contains(readerWords[0], "/") &&
		sandbox.Contains(app.Path(), resolve(reader.Directory, readerWords[0]))
	if app.UID <= 0 || reader.UID == app.UID || runsCodeOfApp {
		return app.Folder, true
	}
	dir = "/" // Many tools load code from their working directory.
	for i, word := range wordsOf(tmpl.Check) {
		path := resolve(app.Folder, word)
		isSame := func(other string) bool { return resolve(reader.Directory, other) == path }
		switch {
		case strings.ContainsAny(word, "$`*?[ \t\n;&|<>"):
			return "", false
		case !strings.Contains(word, "/") && (i == 0 || strings.HasPrefix(word, "-")):
		case filepath.IsAbs(word) && !sandbox.Contains(app.Path(), path):
		case !isTarget(tmpl, path) && !slices.ContainsFunc(readerWords, isSame):
			return "", false
		case !filepath.IsAbs(word):
			dir = app.Folder
		}
	}
	return dir, true
}

// wordsOf splits a command line, and also separates options such as --config=FILE from their values.
func wordsOf(line string) (words []string) {
	args, _ := process.SplitCommand(line) // An invalid line names no file.
	for _, arg := range args {
		words = append(words, strings.SplitN(arg, "=", 2)...)
	}
	return words
}

func resolve(dir, path string) string {
	if filepath.IsAbs(path) {
		return filepath.Clean(path)
	}
	return filepath.Join(dir, path)
}

// isTarget reports whether a clean path is the target of a template, or its name in the version's folder.
func isTarget(tmpl *config.Template, path string) bool {
	name, isInVersion := strings.CutPrefix(path, tmpl.App.Folder+"/")
	return path == tmpl.Target || isInVersion && filepath.Join(tmpl.App.Path(), config.AppSharedFolder, name) == tmpl.Target
}
