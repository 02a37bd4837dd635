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

// checkHooks lints the commands of hooks, migrations and health checks, which are the options that hook_timeout,
// prepare_timeout, alive_timeout or takeover_timeout applies to. A health check may be a URL instead of a command.
func checkHooks(p *program) {
	for _, key := range slices.Concat(config.Prerequisites(p.name, "hook_timeout"),
		config.Prerequisites(p.name, "prepare_timeout"),
		config.Prerequisites(p.name, "alive_timeout"), config.Prerequisites(p.name, "takeover_timeout")) {
		hook := *p
		hook.selectCommand(key)
		if strings.Contains(key, "check") {
			p.checkLogin(key)
			if check, err := process.ParseCheck(hook.command.Text); err != nil || check.Kind != process.CheckCommand {
				continue // The check is not a command, or the loader reports it as invalid.
			}
		}
		if hook.words != nil || hook.command.Text != "" && p.usesShell() {
			checkCommand(&hook)
		}
	}
}

// checkCompanions warns about options that have no effect without another option. It skips options inherited
// from [program-default], which may be meant for other programs.
func checkCompanions(p *program) {
	for _, key := range p.doc.Keys(p.name) {
		if (key == "alive_period" || key == "alive_failures") && p.keepsReadyCheck() {
			continue
		}
		needs := config.Prerequisites(p.name, key)
		if len(needs) > 0 && !slices.ContainsFunc(needs, p.hasOption) {
			p.warn(key, "it has no effect without %s: add that, or leave it out", needs[0])
		}
	}
}

// hasOption reports whether the program sets an option, or gets it because it serves HTTP.
func (p *program) hasOption(key string) bool {
	_, isSet := p.option(key)
	return isSet || key == "ready_check" && p.servesHTTP()
}

// servesHTTP reports whether a program gets a port and a ready_check by default.
func (s *section) servesHTTP() bool { return s.hasAppOption("domain") || s.hasAppOption("static") }

func (s *section) hasAppOption(key string) bool {
	v, _, _ := config.Lookup(s.doc, s.name, key)
	return s.app != nil && v.Text != ""
}

// keepsReadyCheck reports whether the program belongs to an app, and has a ready_check that can keep running.
func (p *program) keepsReadyCheck() bool {
	v, _ := p.option("ready_check")
	check, _ := process.ParseCheck(v.Text) // The loader reports an invalid check.
	return p.app != nil && check.IsNetwork() || v.Text == "" && p.servesHTTP()
}

// checkFiles reports missing files in env_files and secret_env, which the daemon reads at each start.
func checkFiles(p *program) {
	missing := func(key, path, hint string) {
		if !filepath.IsAbs(path) || !p.isMissing(path) {
			return
		}
		level := slog.LevelWarn
		if p.is("autostart", false) {
			level = slog.LevelInfo
		}
		p.report(level, key, "%s is not on this machine, and each start fails without it: %s", path, hint)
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

// checkAddress warns if the daemon switches from root to another user, because it then loses the capabilities
// that the address option needs.
func checkAddress(p *program) {
	user, _ := p.section.source.section("supervisord").option("user")
	if v, _ := p.option("address"); v.Text == "" || user.Text == "" {
		return
	}
	if daemon := findAccount(user.Text); daemon != nil && daemon.uid != 0 {
		p.warn("address",
			"a daemon that changes from root to user %s loses CAP_NET_ADMIN and CAP_NET_RAW, "+
				"and cannot add the address: "+
				"move user from [supervisord] to the programs", user.Text)
	}
}

// checkDefaults notes that Supervisor ignores a [program-default] section.
func checkDefaults(_ context.Context, s *source) {
	if s.doc.Has(config.ProgramDefault) {
		s.section(config.ProgramDefault).note("", "Supervisor ignores this section")
	}
}
