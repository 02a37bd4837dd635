package deploy

import (
	"context"
	"io/fs"
	"log/slog"
	"path/filepath"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/config/lint"
)

// This file runs the checks of "supvisors check" before the deploy of an app. The node that receives the upload is the
// only one that has the code at that time, so it checks the code, and each node checks its own host.

// maxAppWarnings limits the warnings of an app's roll-out, which all nodes store and send.
const maxAppWarnings = 100

// maxWarningBytes limits one warning, which may quote an option.
const maxWarningBytes = 1000

func parseForLint(name string, manifest files) (lint.App, error) {
	text := config.UnmarkAppFile(manifest[config.AppFile])
	doc, err := ini.ParseStored(name+"/"+config.AppFile, string(text))
	return lint.App{Name: name, Document: doc, Text: text}, err
}

// lintUpload returns the warnings about all sections of an uploaded version, and about its code.
func lintUpload(ctx context.Context, upload appArchive, cfg *config.Config) []string {
	app, err := parseForLint(upload.Name, upload.manifest)
	if err != nil {
		return nil // The preflight check reports the error.
	}
	app.Folder = filepath.Join("/", upload.Name, config.AppVersionsFolder, "N")
	app.IsPacked = true
	app.Code = func(names []string, maxBytes int64, found func(string, fs.FileMode, []byte)) error {
		return upload.contents.ReadHeads(ctx, names, maxBytes, found)
	}
	return warningsOf(lint.CheckApp(ctx, app, machineForApp(cfg, upload.Name)))
}

// machineForApp returns this host with the environment that a new version of an app inherits, because a warning may
// quote an expanded option.
func machineForApp(cfg *config.Config, name string) lint.Machine {
	machine := lint.ThisMachine()
	machine.Environ = cfg.PlanInheritance(name).Withheld.RemoveFrom(cfg.Credentials.RemoveFrom(machine.Environ))
	for _, v := range cfg.EnvironmentForApps() {
		machine.Environ = append(machine.Environ, v.Name+"="+v.Value.Reveal())
	}
	return machine
}

// lintOnNode returns the warnings about the sections of an app that this node has in cfg. It adds the texts that
// only the uploader may see to disclosures.
func lintOnNode(
	ctx context.Context, name string, manifest files, cfg *config.Config, disclosures *ops.Disclosures,
) []string {
	app, err := parseForLint(name, manifest)
	local, isHere := cfg.App(name)
	if err != nil || !isHere {
		return nil
	}
	machine := machineForApp(cfg, name)
	app.Folder, app.Local = local.Folder, &local
	problems := problemsOfApp(app, machine, disclosures)
	warnings := problems.describeWarnings(warningsOfApp(cfg, name))
	if len(local.OtherSections) == 0 { // Otherwise a name may be that of a program on other nodes.
		warnings = append(warnings, problems.formatAll(cfg.UnmatchedInNotify(app.Document, name, cfg.KnownNames()))...)
	}
	for _, section := range app.Document.Sections() {
		if slices.Contains(local.OtherSections, section) {
			app.Document.Remove(section)
		}
	}
	findings := slices.Concat(lint.CheckApp(ctx, app, machine), lint.CheckAppLeases(cfg, app))
	return append(warnings, warningsOf(findings)...)
}

func limitWarning(text string) string {
	return strings.ToValidUTF8(text[:min(len(text), maxWarningBytes)], "")
}

func warningsOf(findings []lint.Finding) (warnings []string) {
	for _, f := range findings {
		if f.Level >= slog.LevelWarn {
			warnings = append(warnings, limitWarning(f.String()))
		}
	}
	return limitLinesTo(maxAppWarnings, warnings)
}

// warningsOfApp returns the warnings of a configuration that are about the file of one app.
func warningsOfApp(cfg *config.Config, name string) []config.Problem {
	return slices.DeleteFunc(slices.Clone(cfg.Warnings), func(p config.Problem) bool {
		return p.Pos.File != name+"/"+config.AppFile
	})
}
