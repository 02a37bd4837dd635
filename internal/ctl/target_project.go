package ctl

import (
	"context"
	"os"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/ctl/client"
)

// This file decides between the current context and a configuration file in the current folder. Such a file may belong
// to a daemon that the user has just started, or only to the container image of a project.

// findProjectConfigurations returns the configuration files that the current folder has.
func findProjectConfigurations() []string {
	return slices.DeleteFunc([]string{"supervisord.conf", "etc/supervisord.conf"}, func(path string) bool {
		_, err := os.Stat(path)
		return err != nil
	})
}

// chooseProjectConfiguration returns the file in the current folder that wins over the current context. If no file
// wins, loser is the first one that exists, or "". caCerts is the value of --cacert.
func chooseProjectConfiguration(caCerts string) (winner, loser string) {
	paths := findProjectConfigurations()
	if len(paths) == 0 {
		return "", ""
	}
	if i := slices.IndexFunc(paths, configuresClient); i >= 0 {
		return paths[i], ""
	}
	for _, path := range paths {
		o, err := loadOptions(path) // The call fails for a file without a server section.
		if err == nil && client.IsDaemonAt(context.Background(), o.serverURL, caCerts) {
			return path, ""
		}
	}
	return "", paths[0]
}

// configuresClient reports whether a file has the section [supervisorctl]. An unreadable file counts too, so that a
// mistake in it does not send a command to the cluster.
func configuresClient(path string) bool {
	const section = "supervisorctl"
	doc, err := ini.LoadOne(path, func(name string) bool { return name == section })
	return err != nil || doc.Has(section)
}

// refuseAmbiguousCommand fails a command that would change the current context, if the user may have meant the daemon
// of a file in the current folder. It reports whether it has done so.
func (c *control) refuseAmbiguousCommand(in *invocation) bool {
	file, name := c.target.skippedFile, c.target.context
	if file != "" && !in.isSweeping() {
		file = in.findAffectedConfiguration()
	}
	if file == "" {
		return false
	}
	c.failOnStderr(exitInvalidArgs, "%s: nothing was done, because the command could mean the context %s or ./%s, whose "+
		"daemon does not answer. Choose one: supervisorctl --context %[2]s, or supervisorctl -c %[3]s", in.name, name, file)
	return true
}

// findAffectedConfiguration returns a file in the current folder with a process that a command of Supervisor or
// Supvisors would change, or "". A file with an unreadable include counts, because that may be why its daemon is down.
func (in *invocation) findAffectedConfiguration() string {
	words, _ := in.splitNameArguments()
	isAffected := func(p declaredProgram) bool { return p.isSelectedBy(words) }
	switch in.name {
	case "start", "stop", "restart", "signal", "clear", "fg", "add", "remove", "update",
		"start_application", "restart_application", "stop_application", "start_process", "restart_process", "stop_process",
		"start_args", "start_process_args", "all_start", "all_start_args":
	case "enable", "disable", "update_numprocs", "lazy_update_numprocs":
		isAffected = func(p declaredProgram) bool { return p.name == words[0] }
	default:
		return ""
	}
	if len(words) == 0 {
		return ""
	}
	for _, path := range findProjectConfigurations() {
		if programs, err := readDeclaredPrograms(path); err != nil || slices.ContainsFunc(programs, isAffected) {
			return path
		}
	}
	return ""
}

// isSweeping reports whether a command ends a daemon, or acts on all its processes.
func (in *invocation) isSweeping() bool {
	switch in.name {
	case "shutdown", "reload", "sshutdown", "sreload":
		return true
	case "update":
		return slices.Contains(in.names, "all")
	case "stop_application", "stop_process":
		return selectsEverything(in.names)
	case "start_application", "restart_application", "start_process", "restart_process":
		return selectsEverything(in.names[1:])
	}
	return in.verb != "" && selectsEverything(in.names[in.firstPatternArg-1:])
}

// selectsEverything reports whether words select processes without naming any. That is the case if words contain "all"
// or a pattern such as "*", are empty, or contain only exclusions.
func selectsEverything(words []string) bool {
	isAll := func(word string) bool { return word == "all" || strings.Trim(word, "*:") == "" }
	isInclusion := func(word string) bool { return !strings.HasPrefix(word, "!") }
	return slices.ContainsFunc(words, isAll) || !slices.ContainsFunc(words, isInclusion)
}
