package ctl

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/ctl/console"
)

// A route is a way to run programs, with the commands that its users need every day.
type route struct {
	// advice says when to choose the route. Its lines fit into listWidth.
	advice   string
	commands []string
}

// routes is what "help" shows on a terminal. The first route is the one that the README and the tutorial teach.
var routes = []route{
	{
		advice: `Form a cluster with "supvisors cluster init" and "supvisors join". Give programs
the option "replicas", or Python Supvisors' rules, and apply their folder.`,
		commands: []string{
			"apply", "apps", "nodes", "status", "logs", "why", "doctor", "stop", "start", "restart", "scale", "dashboard",
		},
	},
	{
		advice:   "To ship your code too, deploy an app.",
		commands: []string{"init", "deploy", "rollback", "login"},
	},
}

const dailyFooter = `
"help COMMAND" explains a command. "help all" lists all other commands too, such
as update, plan, secret, data, top, history, crashes, drain and upgrade.
`

// dailyOverview lists the routes, each with its advice and the summaries of its commands.
func (t commandTable) dailyOverview() string {
	var daily commandTable
	for _, r := range routes {
		group := topic{title: r.advice}
		for _, name := range r.commands {
			group.commands = append(group.commands, *t.find(name))
		}
		daily = append(daily, group)
	}
	return daily.overview()
}

// topicsNamed returns the topics that have the given title, ignoring letter case. The title "cluster" selects all topics
// whose titles begin with "Cluster:".
func (t commandTable) topicsNamed(title string) (found commandTable) {
	for _, topic := range t {
		heading, _, _ := strings.Cut(topic.title, ":")
		if strings.EqualFold(topic.title, title) || strings.EqualFold(heading, title) {
			found = append(found, topic)
		}
	}
	return found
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
