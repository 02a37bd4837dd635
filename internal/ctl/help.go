package ctl

import (
	"context"
	_ "embed"
	"fmt"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/ctl/console"
	"github.com/supvisors/supvisors/internal/lib/cmdline"
	"github.com/supvisors/supvisors/internal/lib/pattern"
)

// listWidth is the width of the lists that "help" prints.
const listWidth = 79

//go:embed help.txt
var helpTexts string

// helpOf returns the section of help.txt for a command, without the last newline.
func helpOf(name string) string {
	_, text, _ := strings.Cut(helpTexts+"# ", "\n# "+name+"\n")
	text, _, _ = strings.Cut(text, "\n# ")
	return text
}

// helpPage returns the text for --help: the summary of the command, its usage, its flags and an example.
func (cmd *command) helpPage() string {
	var b strings.Builder
	if cmd.summary != "" {
		fmt.Fprintf(&b, "%s: %s\n\n", cmd.name, cmd.summary)
	}
	name, _, _ := strings.Cut(cmd.name, " ") // A subcommand shares the help text of its command.
	if forms := strings.TrimSpace(helpOf(name)); forms != "" {
		fmt.Fprintf(&b, "%s\n\n", forms)
	}
	return b.String() + cmd.flagsAndExample()
}

// flagsAndExample returns the end of the help page. It includes the flags of subcommands.
func (cmd *command) flagsAndExample() string {
	var b strings.Builder
	fmt.Fprintf(&b, "Flags:\n%s", cmdline.FormatHelp(cmd.documentedFlags()))
	for _, word := range cmd.verbs {
		if verb := cmd.findVerb(word); len(verb.flags) > 0 {
			fmt.Fprintf(&b, "\nFlags of %s:\n%s", verb.name, cmdline.FormatHelp(verb.flagSyntax()))
		}
	}
	fmt.Fprintf(&b, "\nExample:\n  %s\n", cmd.exampleLine())
	return b.String()
}

// documentedFlags returns all flags of the command, including --help and those that it has only with a context.
func (cmd *command) documentedFlags() []cmdline.Flag {
	flags := cmd.flagSyntax()
	if cmd.takesNodesWithContext() {
		nodes := nodesFlag.syntax()
		nodes.Help = "with a context, " + nodes.Help
		flags = slices.Insert(flags, 0, nodes)
	}
	return flags
}

func (cmd *command) exampleLine() string {
	return strings.TrimSpace("supervisorctl " + cmd.name + " " + cmd.example)
}

func quit(_ context.Context, c *control, _ *invocation) error {
	c.printf("")
	return errQuit
}

func help(ctx context.Context, c *control, in *invocation) error {
	switch {
	case slices.Equal(in.names, []string{"all"}):
		fmt.Fprint(c.out, c.commands.overview())
	case len(in.names) > 0:
		c.explainCommand(in.names)
	case console.ScreenOf(c.out) != nil:
		fmt.Fprint(c.out, strings.TrimPrefix(c.commands.dailyOverview(), "\n")+dailyFooter)
	default:
		// Scripts parse these two lists in the format of Supervisor and Supvisors.
		isCluster := c.hasSupvisors(ctx)
		c.printCommandList("default", c.commands.namesOfFamily(familySupervisor))
		if isCluster {
			c.printCommandList("supvisors", c.commands.namesOfFamily(familySupvisors))
		}
		c.advisef(`There are more commands: "help all" lists them.`)
	}
	return nil
}

// explainCommand implements "help COMMAND". For a command of Supervisor or Supvisors, the standard output must match
// the original, so all additions are advice. If the words name a topic instead of a command, it lists the commands of
// that topic.
func (c *control) explainCommand(words []string) {
	cmd, surplus := c.commands.resolve(words)
	topics := c.commands.topicsNamed(strings.Join(words, " "))
	switch {
	case cmd == nil && len(topics) > 0 && isTerminal(c.out):
		fmt.Fprint(c.out, strings.TrimPrefix(topics.overview(), "\n"))
	case cmd == nil && len(topics) > 0:
		c.printf("*** No help on %s", strings.Join(words, " "))
		c.advise(topics.overview())
	case cmd == nil, len(surplus) > 0, cmd.name == "EOF":
		c.printf("*** No help on %s", strings.Join(words, " "))
		if len(words) == 1 {
			c.suggestCommands(words[0])
		}
	case cmd.family == familyNative:
		cmd.printHelpPage(c.out)
	default:
		c.printf("%s", helpOf(cmd.name))
		if cmd.name == "conciliate" {
			c.advise(helpOf("conciliate strategies") + "\n")
		}
		// The help of start and stop keeps its exact text even on a terminal.
		if len(cmd.documentedFlags()) > 1 && cmd.name != "start" && cmd.name != "stop" {
			c.advise("\n" + cmd.flagsAndExample())
		}
	}
}

// maxSuggested is the maximum number of commands that are suggested for an unknown command.
const maxSuggested = 12

// suggestCommands prints alternatives for an unknown command, unless the commands come from a file or pipe.
func (c *control) suggestCommands(line string) {
	if len(c.args) == 0 && (c.console == nil || !c.console.InputIsTerminal()) {
		return
	}
	word, _, _ := strings.Cut(line, " ")
	for _, plugin := range config.Plugins {
		if instead := plugin.Commands[word]; instead != "" {
			c.advisef("%s is a command of a plugin, which is not needed here. Write: %s", word, instead)
			return
		}
	}
	if hint := c.commands.equivalentHint(line); hint != "" {
		c.advisef("%s", hint)
		return
	}
	all := c.commands.names(func(cmd *command) bool { return cmd.summary != "" })
	similar := []string{pattern.Nearest(word, all)}
	// If no command is spelled similarly, the loop looks for the commands with the longest common prefix.
	for n := len(word); similar[0] == "" && n > 0; n-- {
		others := slices.DeleteFunc(slices.Clone(all), func(name string) bool {
			return !strings.HasPrefix(name, word[:n])
		})
		// A common prefix of one letter is too weak. A single command is suggested only if it shares more than
		// half of the word.
		isHint := n > 1 && (len(others) > 1 || 2*n > len(word))
		if len(others) > 0 && (isHint || len(others) > maxSuggested) {
			similar = others
		}
	}
	switch {
	case len(similar) > maxSuggested:
		c.advisef("Write help all for a list of all commands.")
	case similar[0] != "":
		c.advisef("Did you mean %s?", strings.Join(similar, ", "))
	}
}

// printCommandList prints a titled list of command names as Python's cmd.Cmd does.
func (c *control) printCommandList(title string, names []string) {
	header := title + " commands (type help <topic>):"
	c.printf("\n%s\n%s", header, strings.Repeat("=", len(header)))
	for _, row := range arrangeInColumns(names, listWidth) {
		c.printf("%s", row)
	}
	c.printf("")
}

// arrangeInColumns returns lines with the names in columns, ordered downwards and separated by two spaces. It
// uses the fewest lines that fit into width.
func arrangeInColumns(names []string, width int) []string {
	for rows := 1; rows < len(names); rows++ {
		widths := columnWidths(names, rows)
		total := -2
		for _, w := range widths {
			total += w + 2
		}
		if total <= width {
			return layOut(names, rows, widths)
		}
	}
	return names
}

func columnWidths(names []string, rows int) []int {
	widths := make([]int, (len(names)+rows-1)/rows)
	for i, name := range names {
		widths[i/rows] = max(widths[i/rows], len(name))
	}
	return widths
}

func layOut(names []string, rows int, widths []int) []string {
	lines := make([]string, rows)
	for row := range lines {
		var cells []string
		for i := row; i < len(names); i += rows {
			cells = append(cells, pad(names[i], widths[i/rows]))
		}
		lines[row] = strings.Join(cells, "  ")
	}
	return lines
}
