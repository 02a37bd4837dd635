package lint

import (
	"context"
	"log/slog"
	"path/filepath"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process"
)

// checkAround looks at the commands that run around the program: those that have one of the two time limits. Checks may also have an address.
func checkAround(p *program) {
	for _, key := range slices.Concat(config.Needs(p.name, "hook_timeout"), config.Needs(p.name, "alive_timeout")) {
		around := *p
		around.take(key)
		if strings.Contains(key, "check") {
			p.checkLogin(key)
			if check, err := process.ParseCheck(around.command.Text); err != nil || check.Kind != process.CheckCommand {
				continue // the configuration itself tells what is wrong
			}
		}
		if around.words != nil {
			checkCommand(&around)
		}
	}
}

// checkCompanions looks for options that have no effect alone. In [program-default] they are for those programs that have the rest.
func checkCompanions(p *program) {
	for _, key := range p.doc.Keys(p.name) {
		needs := config.Needs(p.name, key)
		if len(needs) > 0 && !slices.ContainsFunc(needs, func(key string) bool { _, ok := p.option(key); return ok }) {
			p.warn(key, "it has no effect without %s: add that, or leave it out", needs[0])
		}
	}
}

// checkFiles looks for the files that each start reads.
func checkFiles(p *program) {
	missing := func(key, path, cure string) {
		if !filepath.IsAbs(path) || !p.lacks(path) {
			return
		}
		level := slog.LevelWarn
		if p.is("autostart", false) {
			level = slog.LevelInfo
		}
		p.report(level, key, "%s is not on this machine, and each start fails without it: %s", path, cure)
	}
	v, _ := p.option("env_files")
	files, _ := process.ParseEnvFiles(v.Text)
	for _, f := range files {
		if !f.Optional {
			missing("env_files", f.Path, "create it, or write -"+f.Path)
		}
	}
	v, _ = p.option("secret_env")
	secrets, _ := process.ParseSecrets(v.Text)
	for _, s := range secrets {
		missing("secret_env", s.Path, "create it")
	}
}

// checkAddress warns of a daemon that gives up the capabilities which address needs. Root loses all of them when it becomes another user.
func checkAddress(p *program) {
	user, _ := p.section.source.section("supervisord").option("user")
	if v, _ := p.option("address"); v.Text == "" || user.Text == "" {
		return
	}
	if daemon := findAccount(user.Text); daemon != nil && daemon.uid != 0 {
		p.warn("address",
			"a daemon that changes from root to user %s loses CAP_NET_ADMIN and CAP_NET_RAW, and cannot add the address: "+
				"move user from [supervisord] to the programs", user.Text)
	}
}

// checkDefaults says what a file with [program-default] is for Supervisor.
func checkDefaults(_ context.Context, s *source) {
	if s.doc.Has(config.ProgramDefault) {
		s.section(config.ProgramDefault).note("", "Supervisor passes over this section")
	}
}
