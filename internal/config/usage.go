package config

import (
	"fmt"
	"slices"

	"github.com/supvisors/supvisors/internal/lib/cmdline"
)

// DaemonFlags returns the flags of the daemon. A flag that overrides an option has the description of that option.
func DaemonFlags() []cmdline.Flag {
	flags := slices.Clone(daemonFlags)
	options := optionsOf("supervisord")
	for i, f := range flags {
		if o := options[f.Long]; o != nil && f.Help == "" {
			flags[i].Help = o.help()
		}
	}
	return flags
}

// Usage returns the daemon's help text. program is the name under which the binary was invoked.
func Usage(program string) string {
	return fmt.Sprintf(usage, program, cmdline.FormatHelp(DaemonFlags()))
}

const usage = `%[1]s -- run a set of applications as daemons.

Usage: %[1]s [options]

Options:
%[2]s
Example:
  %[1]s -n -c supervisord.conf
`
