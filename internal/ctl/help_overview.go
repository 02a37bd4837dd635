package ctl

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/ctl/console"
)

// dailyCommands are the commands that "help" lists on a terminal.
var dailyCommands = []string{
	"login", "init", "deploy", "rollback", "secret", "data", "scale", "run",
	"apps", "nodes", "status", "logs", "why", "doctor",
	"start", "stop", "restart", "update",
}

const dailyFooter = `
"help COMMAND" explains a command. "help all" lists all other commands too, such
as top, history, crashes, plan and upgrade.
`

// dailyOverview lists the commands of daily use, each with its summary.
func (t commandTable) dailyOverview() string {
	daily := topic{title: "Daily use"}
	for _, name := range dailyCommands {
		daily.commands = append(daily.commands, *t.find(name))
	}
	return commandTable{daily}.overview()
}

// overview lists all commands by topic, each with its summary.
func (t commandTable) overview() string {
	var b strings.Builder
	for _, topic := range t {
		fmt.Fprintf(&b, "\n%s\n", topic.title)
		longest := slices.MaxFunc(topic.commands, func(a, b command) int { return len(a.name) - len(b.name) })
		for _, cmd := range topic.commands {
			if cmd.summary != "" {
				writeWrapped(&b, "  "+pad(cmd.name, len(longest.name))+"  ", cmd.summary, listWidth)
			}
		}
	}
	return b.String()
}

// printHelpPage prints the help page of a command. On a terminal, it wraps the page, and puts each explanation below
// its form of the command.
func (cmd *command) printHelpPage(out io.Writer) {
	screen := console.ScreenOf(out)
	if screen == nil {
		fmt.Fprint(out, cmd.helpPage())
		return
	}
	columns, _ := screen.Size()
	for line := range strings.Lines(cmd.helpPage()) {
		form, explanation, _ := strings.Cut(line, "\t")
		// The last double space ends the indentation, or the names of a flag.
		prefix := ""
		if i := strings.LastIndex(form, "  "); i >= 0 {
			prefix = form[:i+2]
		}
		if form != "" {
			writeWrapped(out, prefix, form[len(prefix):], columns)
		}
		if explanation != "" {
			writeWrapped(out, "    ", explanation, columns)
		}
	}
}

func writeWrapped(out io.Writer, prefix, text string, width int) {
	fmt.Fprintln(out, strings.Join(console.WrapAfter(prefix, text, width), "\n"))
}
