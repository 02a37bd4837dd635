package ctl

import (
	"context"
	_ "embed"
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process/pattern"
)

// listWidth is the width of the lists that "help" prints.
const listWidth = 79

//go:embed help.txt
var helpTexts string

// helpOf returns what "help" prints for a command, without the last newline.
func helpOf(name string) string {
	_, text, _ := strings.Cut(helpTexts+"# ", "\n# "+name+"\n")
	text, _, _ = strings.Cut(text, "\n# ")
	return text
}

// helpPage returns what --help prints: the purpose of the command, its forms and its flags.
func (cmd *command) helpPage() string {
	var b strings.Builder
	if cmd.does != "" {
		fmt.Fprintf(&b, "%s: %s\n\n", cmd.name, cmd.does)
	}
	name, _, _ := strings.Cut(cmd.name, " ") // a subcommand shares the text of its command
	if forms := strings.TrimSpace(helpOf(name)); forms != "" {
		fmt.Fprintf(&b, "%s\n\n", forms)
	}
	b.WriteString("Flags:\n")
	table := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	for _, f := range cmd.allFlags() {
		fmt.Fprintf(table, "  %s\t%s\n", strings.TrimSpace(strings.Join(f.spellings(), ", ")+" "+f.value), f.about)
	}
	table.Flush()
	return b.String()
}

// spellings returns the ways to write a flag, the longest last.
func (f flag) spellings() []string {
	switch f.short {
	case "":
		return []string{"--" + f.long}
	case f.long:
		return []string{"-" + f.short}
	}
	return []string{"-" + f.short, "--" + f.long}
}

func quit(_ context.Context, c *control, _ *invocation) error {
	c.printf("")
	return errQuit
}

func help(ctx context.Context, c *control, in *invocation) error {
	if topic := strings.Join(in.names, " "); topic != "" {
		if cmd := c.commands.find(topic); cmd != nil && cmd.does != "" {
			c.printf("%s", helpOf(topic))
			if cmd.name == "conciliate" { // its standard output is that of Supvisors
				fmt.Fprintln(c.errOut, helpOf("conciliate strategies"))
			}
		} else {
			c.printf("*** No help on %s", topic)
			if len(in.names) == 1 {
				c.suggest(topic)
			}
		}
		return nil
	}
	c.list("default", c.commands.of(supervisor))
	cluster := c.hasSupvisors(ctx)
	if cluster {
		c.list("supvisors", c.commands.of(supvisors))
	}
	// Scripts read the two lists as Supervisor and Supvisors print them, so that the rest is no part of the standard output.
	fmt.Fprint(c.errOut, c.commands.overview(func(cmd *command) bool { return cluster || cmd.family != supvisors }))
	return nil
}

// maxSuggested is how many commands are named in place of one that there is not.
const maxSuggested = 12

// suggest says what to write in place of a command that there is not, unless the lines come from a file. Scripts know the standard output of Supervisor.
func (c *control) suggest(word string) {
	if len(c.args) == 0 && (c.console == nil || !c.console.InputIsTerminal()) {
		return
	}
	for _, plugin := range config.Plugins {
		if instead := plugin.Commands[word]; instead != "" {
			fmt.Fprintf(c.errOut, "%s is a command of a plugin, which is not needed here. Write: %s\n", word, instead)
			return
		}
	}
	all := c.commands.names(func(cmd *command) bool { return cmd.does != "" })
	like := []string{pattern.Nearest(word, all)}
	for n := len(word); like[0] == "" && n > 0; n-- { // those that begin like it
		others := slices.DeleteFunc(slices.Clone(all), func(name string) bool {
			return !strings.HasPrefix(name, word[:n])
		})
		// One letter is no hint. A single command is suggested only if it shares more than half of the word.
		isHint := n > 1 && (len(others) > 1 || 2*n > len(word))
		if len(others) > 0 && (isHint || len(others) > maxSuggested) {
			like = others
		}
	}
	switch {
	case len(like) > maxSuggested:
		fmt.Fprintln(c.errOut, "Write help for a list of all commands.")
	case like[0] != "":
		fmt.Fprintf(c.errOut, "Did you mean %s?\n", strings.Join(like, ", "))
	}
}

// list prints the names of a family of commands as Python's cmd.Cmd does.
func (c *control) list(title string, names []string) {
	header := title + " commands (type help <topic>):"
	c.printf("\n%s\n%s", header, strings.Repeat("=", len(header)))
	for _, row := range columns(names, listWidth) {
		c.printf("%s", row)
	}
	c.printf("")
}

// columns lays out names in columns of their own width with two blanks between them, reading downwards, in the fewest rows that
// are not wider than width.
func columns(names []string, width int) []string {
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
