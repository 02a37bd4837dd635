package config

import (
	"cmp"
	"fmt"
	"strings"
)

const usage = `%[1]s -- run a set of applications as daemons.

Usage: %[1]s [options]

Options:
%[2]s
Commands (%[1]s COMMAND --help explains some of them):
%[3]s`

// Command describes a subcommand of the supvisors binary for the help text.
type Command struct{ Name, Arguments, Does string }

// Commands lists all subcommands, in the order of the help text.
var Commands = []Command{
	{Name: "check", Arguments: "", Does: "find mistakes in a configuration and its rules files"},
	{
		Name:      "import",
		Arguments: "FILE...",
		Does:      "translate Procfiles, systemd units, crontabs and others into a configuration",
	},
	{Name: "cluster", Arguments: "init", Does: "make this host the first node of a cluster"},
	{Name: "join", Arguments: "TOKEN", Does: "make this host a node of a cluster"},
	{Name: "restore", Arguments: "FILE", Does: "put a backup of the state of a node back"},
	{Name: "rest", Arguments: "-u URL", Does: "serve the REST interface of a daemon that runs elsewhere"},
	{Name: "echo_supervisord_conf", Arguments: "", Does: "print a configuration with comments"},
	{
		Name:      "pidproxy",
		Arguments: "PIDFILE COMMAND",
		Does:      "run a command that goes into the background, and pass signals on to it",
	},
	{Name: "version", Arguments: "", Does: "print the version and the commit"},
	{Name: "help", Arguments: "", Does: "print this text"},
}

// flagTexts holds the help texts of the flags that do not correspond to an option of [supervisord].
var flagTexts = map[string]string{
	"configuration":   "the configuration file (looked for in well-known places if not given)",
	"help":            "print this text and exit",
	"version":         "print the version and exit",
	"profile_options": "accepted for compatibility, without effect",
}

// Usage returns the daemon's help text. program is the name under which the binary was invoked.
func Usage(program string) string {
	var flags strings.Builder
	for _, f := range daemonFlags {
		if f.Long == "" {
			continue
		}
		if f.Short != "" {
			fmt.Fprintf(&flags, "-%s/", f.Short)
		}
		flags.WriteString("--" + f.Long)
		if f.Arg {
			flags.WriteString(" VALUE")
		}
		fmt.Fprintf(&flags, " -- %s\n", cmp.Or(flagTexts[f.Long],
			strings.TrimPrefix(cmp.Or(optionsOf("supervisord")[f.Long], &option{}).text, "e.g. ")))
	}
	var commands strings.Builder
	for _, c := range Commands {
		fmt.Fprintf(&commands, "%s -- %s\n", strings.TrimSpace(c.Name+" "+c.Arguments), c.Does)
	}
	return fmt.Sprintf(usage, program, &flags, &commands)
}
