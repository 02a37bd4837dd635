package lint

import (
	"context"
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/lib/safepath"
	"github.com/supvisors/supvisors/internal/lib/secret"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/sandbox"
)

// App is a version of an app that is not installed yet.
type App struct {
	Name     string
	Document *ini.Document
	// Text is the source of Document. If it is nil, the checks read the file.
	Text []byte
	// Folder is the absolute value of %(here)s.
	Folder string
	// Code reads the files of the version. If it is nil, they are not checked.
	Code CodeReader
	// IsPacked is true if Code is final. In a folder, a build may still add files, so a missing one is no mistake.
	IsPacked bool
	// Local is the app as this machine would run it. If it is nil, the machine's files are not checked.
	Local *config.App
}

func (a *App) section() string { return "app:" + a.Name }

// appCommands lists the options that hold a command, for the sections of an app other than programs.
var appCommands = map[string][]string{
	"app":      {"prepare", "prepare_once", "after"},
	"template": {"check"},
	"notify":   {"command"},
}

// CheckApp returns the findings for all sections and commands of an app. None of them is an error.
func CheckApp(ctx context.Context, app App, m Machine) []Finding {
	s := newSource(app.Document, app.Folder, m)
	s.app = &app
	header := s.section(app.section())
	file := s.doc.Header(header.name).File
	if app.Text == nil {
		app.Text = s.read(file, maxFile)
	}
	s.files[file] = splitLines(app.Text)
	s.Files = appHostFiles{app: app.Local, mayChange: s.hasSetupCommand()}
	s.isForApp = true
	s.vars["ENV_"+process.ReleaseVariable] = "1"
	s.vars[config.SharedPlaceholder] = filepath.Join(app.Folder, "..", "..", config.AppSharedFolder)
	env := map[string]string{}
	for _, v := range header.environment() {
		env[v.Key] = v.Value
		s.vars["ENV_"+v.Key] = v.Value
	}

	for _, name := range s.doc.Sections() {
		p := &program{section: *s.section(name), env: env}
		for _, key := range appCommands[config.SectionKind(name)] {
			p.selectCommand(key)
			if p.command.Text != "" {
				checkCommand(p)
			}
		}
		if name == header.name {
			checkEnvironment(p)
			checkFiles(p)
			checkEnvFiles(p)
		}
		for _, variable := range findPasswords(s.doc, name) {
			p.warn("environment", "%s looks like a password, and every node keeps this file: "+
				"store it with supervisorctl secret set %s %[1]s", variable, app.Name)
		}
	}
	s.checkPrograms(func(string) bool { return true })
	checkIndentation(ctx, s)
	checkWebhooks(ctx, s)
	s.checkCode()
	for _, p := range config.FindDoubtfulPaths(s.doc) {
		s.section(p.Section).warn(p.Key, "%s", p.Text)
	}
	for i, f := range s.found {
		s.found[i].Level = min(f.Level, slog.LevelWarn)
		s.found[i].Text = secret.RedactURLs(f.Text) // All users who follow a deploy see the text.
	}
	return s.found
}

// hasSetupCommand reports whether the app has a command that may create or change files before a program starts.
func (s *source) hasSetupCommand() bool {
	return slices.ContainsFunc([]string{"prepare", "prepare_once", "pre_start", "pre_start_hook"}, s.doc.Mentions)
}

// errUnknownFile means that the checks cannot know what a path will hold when the app runs.
var errUnknownFile = errors.New("the file is not known before the deploy")

// appHostFiles is the root file system as far as it is known before a deploy. It shows only what the app's user can
// read, so that the findings reveal nothing else to an operator.
type appHostFiles struct {
	// app is nil if the app will run on other machines.
	app *config.App
	// mayChange is true if commands of the app may create files.
	mayChange bool
}

// Open implements fs.FS.
func (h appHostFiles) Open(name string) (fs.File, error) {
	path := filepath.Join("/", name)
	if h.app == nil || sandbox.Contains(h.app.Path, path) {
		return nil, errUnknownFile
	}
	if info, err := os.Stat(path); err == nil && !info.IsDir() && !info.Mode().IsRegular() {
		return nil, errUnknownFile // Opening a FIFO or a device has side effects.
	}
	file, err := safepath.OpenAs(h.app.UID, path)
	switch {
	case err == nil:
		return file, nil
	case h.mayChange && h.canCreate(path):
		return nil, errUnknownFile
	}
	return nil, err
}

// canCreate reports whether the app's user can create a missing path.
func (h appHostFiles) canCreate(path string) bool {
	uid := h.app.UID
	if uid < 0 {
		uid = os.Getuid()
	}
	for {
		path = filepath.Dir(path)
		if _, err := os.Stat(path); err == nil || path == "/" {
			return safepath.IsWritableFolder(uid, path)
		}
	}
}
