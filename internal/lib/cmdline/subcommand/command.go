package subcommand

import (
	"fmt"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/lib/cmdline"
)

// Command describes a subcommand of supvisors.
type Command struct {
	Name string
	// Arguments stands for the words that follow the name.
	Arguments string
	Summary   string
	// Flags omits --help, which every command has.
	Flags []cmdline.Flag
	// TakesDaemonFlags is set if the command reads the configuration, and so accepts the options of the daemon.
	TakesDaemonFlags bool
	// Details holds further paragraphs of the help, or is empty.
	Details string
	Example string
}

// Find returns the command with the given name, or nil.
func Find(name string) *Command {
	for _, c := range All {
		if c.Name == name {
			return c
		}
	}
	return nil
}

// Synopsis returns the name of the command with its arguments.
func (c *Command) Synopsis() string { return strings.TrimSpace(c.Name + " " + c.Arguments) }

// AllFlags returns the flags that the command declares, and --help.
func (c *Command) AllFlags() []cmdline.Flag {
	help := cmdline.HelpFlag
	if slices.ContainsFunc(c.Flags, func(f cmdline.Flag) bool { return f.Short == help.Short }) {
		help.Short = ""
	}
	return append(slices.Clip(c.Flags), help)
}

// Help returns the text for --help.
func (c *Command) Help() string {
	var b strings.Builder
	fmt.Fprintf(&b, "supvisors %s -- %s.\n\nUsage: supvisors %s\n\nFlags:\n%s", c.Name, c.Summary, c.Synopsis(),
		cmdline.FormatHelp(c.AllFlags()))
	if c.TakesDaemonFlags {
		b.WriteString("\nThe command also accepts the options of the daemon, which supvisors --help lists.\n")
	}
	if c.Details != "" {
		fmt.Fprintf(&b, "\n%s\n", c.Details)
	}
	fmt.Fprintf(&b, "\nExample:\n  %s\n", c.Example)
	return b.String()
}

// Overview returns the list of all commands, which ends the help of the daemon.
func Overview(program string) string {
	var b strings.Builder
	fmt.Fprintf(&b, "\nCommands (%s help COMMAND explains one):\n", program)
	for _, c := range All {
		fmt.Fprintf(&b, "  %-24s  %s\n", c.Synopsis(), c.Summary)
	}
	return b.String()
}
