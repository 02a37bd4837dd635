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

// chooseProjectConfiguration returns the file in the current folder that wins over the current context. If no file
// wins, loser is the first one that exists, or "". caCerts is the value of --cacert.
func chooseProjectConfiguration(caCerts string) (winner, loser string) {
	paths := slices.DeleteFunc([]string{"supervisord.conf", "etc/supervisord.conf"}, func(path string) bool {
		_, err := os.Stat(path)
		return err != nil
	})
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

// refuseSweepingCommand fails a command that would act on everything in the current context, if the user may have meant
// the daemon of a file in the current folder. It reports whether it has done so.
func (c *control) refuseSweepingCommand(in *invocation) bool {
	file, name := c.target.skippedFile, c.target.context
	if file == "" || !in.isSweeping() {
		return false
	}
	c.failOnStderr(exitInvalidArgs, "%s: nothing was done, because the command could mean the context %s or ./%s, whose "+
		"daemon does not answer. Choose one: supervisorctl --context %[2]s, or supervisorctl -c %[3]s", in.name, name, file)
	return true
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
