package ctl

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/lib/cmdline"
	"github.com/supvisors/supvisors/internal/lib/cmdline/subcommand"
	"github.com/supvisors/supvisors/internal/testutil/doctest"
)

// TestManualPages checks that the manual has a page for each command of supervisorctl and supvisors, and an index.
func TestManualPages(t *testing.T) {
	pages := map[string]string{"supervisorctl.md": clientPage(), "supvisors.md": daemonPage()}
	var daily []string
	for _, name := range dailyCommands {
		daily = append(daily, fmt.Sprintf("[%[1]s](%[1]s.md)", name))
	}
	var index strings.Builder
	fmt.Fprintf(&index, indexIntroduction, strings.Join(daily, ",\n"))
	addPage := func(name, summary, text string) {
		file := strings.ReplaceAll(name, " ", "-") + ".md"
		pages[file] = text
		fmt.Fprintf(&index, "| [`%s`](%s) | %s |\n", name, file, summary)
	}
	const tableHead = "| command | does |\n|---|---|\n"
	for _, topic := range commands {
		fmt.Fprintf(&index, "\n### %s\n\n%s", topic.title, tableHead)
		for _, cmd := range topic.commands {
			if cmd.summary != "" {
				addPage(cmd.name, cmd.summary, clientCommandPage(t, &cmd))
			}
		}
	}
	index.WriteString("\n## supvisors\n\nWithout a command, [supvisors](supvisors.md) runs the daemon.\n\n" + tableHead)
	for _, c := range subcommand.All {
		addPage("supvisors "+c.Name, c.Summary, daemonCommandPage(c))
	}
	pages["README.md"] = index.String()
	doctest.Folder{
		Path:    "../../docs/reference/commands",
		Command: "go test ./internal/ctl -run TestManualPages -update",
		Pages:   pages,
	}.Check(t, *updateTranscripts)
}

const indexIntroduction = `# Commands

Each command has a page with an example, its usage and its flags. [Conventions](conventions.md) has the rules that
all commands share.

## supervisorctl

The [flags of supervisorctl](supervisorctl.md) choose the daemon and the login. The commands of daily use are
%s.
`

// commandPage builds the Markdown page of a command.
type commandPage struct{ strings.Builder }

// addIntroduction adds a heading, the summary as a sentence, and the example.
func (p *commandPage) addIntroduction(heading, summary, example string) {
	fmt.Fprintf(p, "%s\n\n%s%s.\n\n```sh\n%s\n```\n\n", heading, strings.ToUpper(summary[:1]), summary[1:], example)
}

func (p *commandPage) addBlock(heading, text string) {
	fmt.Fprintf(p, "%s\n\n```text\n%s\n```\n\n", heading, strings.TrimRight(text, "\n"))
}

func (p *commandPage) addFlags(heading string, flags []cmdline.Flag) {
	fmt.Fprintf(p, "%s\n\n| flag | meaning |\n|---|---|\n", heading)
	for line := range strings.Lines(strings.ReplaceAll(cmdline.FormatHelp(flags), "|", `\|`)) {
		names, meaning, _ := strings.Cut(strings.TrimSpace(line), "  ")
		fmt.Fprintf(p, "| `%s` | %s |\n", names, strings.ReplaceAll(strings.TrimSpace(meaning), "*", `\*`))
	}
	p.WriteString("\n")
}

// finish returns the page with its footer.
func (p *commandPage) finish() string {
	return p.String() + "See also [all commands](README.md) and their [conventions](conventions.md).\n"
}

// These examples show the flags of the two executables themselves.
const (
	clientExample = "supervisorctl -c /etc/supervisor/supervisord.conf status"
	daemonExample = "supvisors --nodaemon -c /etc/supervisor/supervisord.conf"
)

func TestExamplesOfExecutablesAreValid(t *testing.T) {
	for example, flags := range map[string][]cmdline.Flag{clientExample: ctlFlags, daemonExample: config.DaemonFlags()} {
		if _, _, err := cmdline.Getopt(strings.Fields(example)[1:], flags); err != nil {
			t.Errorf("%s: %v", example, err)
		}
	}
}

func clientPage() string {
	var p commandPage
	p.addIntroduction("# supervisorctl", "send a command to a daemon, or start an interactive shell if there is no command",
		clientExample)
	p.addBlock("## Usage", "supervisorctl [FLAGS] [COMMAND [ARGUMENTS]]")
	p.addFlags("## Flags", ctlFlags)
	return p.finish()
}

func daemonPage() string {
	var p commandPage
	p.addIntroduction("# supvisors", "run the daemon, which takes the flags of `supervisord`", daemonExample)
	p.addBlock("## Usage", "supvisors [FLAGS]")
	p.addFlags("## Flags", config.DaemonFlags())
	return p.finish()
}

func clientCommandPage(t *testing.T, cmd *command) string {
	usage := helpOf(cmd.name)
	if correction := usageCorrections[cmd.name]; correction != nil {
		usage = correction.Replace(usage)
	}
	if !strings.HasPrefix(usage, cmd.name) {
		t.Errorf("help.txt has no usage of %s", cmd.name)
	}
	var p commandPage
	p.addIntroduction("# supervisorctl "+cmd.name, cmd.summary, cmd.exampleLine())
	p.addBlock("## Usage", formatUsage(usage))
	if explained := helpOf(cmd.name + " strategies"); explained != "" {
		p.addBlock("## Strategies", formatUsage(explained))
	} else if cmd.strategies != nil {
		fmt.Fprintf(&p, "The strategy is one of `%s`.\n\n", strings.Join(cmd.strategies, "`, `"))
	}
	p.addFlags("## Flags", cmd.documentedFlags())
	for _, word := range cmd.verbs {
		verb := cmd.findVerb(word)
		p.addIntroduction("## "+verb.name, verb.summary, verb.exampleLine())
		if len(verb.flags) > 0 {
			p.addFlags("Flags:", verb.documentedFlags())
		}
	}
	return p.finish()
}

// usageCorrections removes the mistakes that help.txt keeps in order to match the help of the Python Supvisors.
var usageCorrections = map[string]*strings.Replacer{
	"start_process_args": strings.NewReplacer("start_process ", "start_process_args "),
	"test_start_process": strings.NewReplacer("Start ", "Test the starting of "),
	"loglevel":           strings.NewReplacer("dict_values(['", "", "', '", ", ", "'])", ""),
}

// formatUsage puts each explanation in a section of help.txt below its form of the command.
func formatUsage(section string) string {
	const width = 100
	var b strings.Builder
	for line := range strings.Lines(section) {
		form, explanation, _ := strings.Cut(line, "\t")
		if form != "" {
			fmt.Fprintln(&b, strings.TrimSpace(form))
		}
		if explanation != "" {
			writeWrapped(&b, "    ", explanation, width)
		}
	}
	return b.String()
}

// exitStatusLine matches the beginning of a line that explains an exit status in the details of a command.
var exitStatusLine = regexp.MustCompile(`(?m)^(\d) -- `)

func daemonCommandPage(c *subcommand.Command) string {
	var p commandPage
	p.addIntroduction("# supvisors "+c.Name, c.Summary, c.Example)
	p.addBlock("## Usage", "supvisors "+c.Synopsis())
	if c.Details != "" {
		p.WriteString(exitStatusLine.ReplaceAllString(c.Details, "- $1: ") + "\n\n")
	}
	p.addFlags("## Flags", c.AllFlags())
	if c.TakesDaemonFlags {
		p.WriteString("The command also accepts the [flags of the daemon](supvisors.md).\n\n")
	}
	return p.finish()
}
