package ctl

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/lib/cmdline"
	"github.com/supvisors/supvisors/internal/lib/cmdline/subcommand"
	"github.com/supvisors/supvisors/internal/testutil/doctest"
)

// TestManualPages checks that the manual's page of commands matches the tables of supervisorctl and supvisors.
func TestManualPages(t *testing.T) {
	introduction, err := os.ReadFile("testdata/manual/introduction.md")
	if err != nil {
		t.Fatal(err)
	}
	p := commandsPage{t: t, transcripts: readTranscripts(t)}
	p.WriteString(strings.Replace(string(introduction), "{{index}}\n", commandIndex(), 1) + "\n")
	p.addIntroduction("## supervisorctl",
		"send a command to a daemon, or start an interactive shell if there is no command", clientExample)
	p.addUsage("supervisorctl [FLAGS] [COMMAND [ARGUMENTS]]")
	p.addFlags(ctlFlags)
	for _, topic := range commands {
		fmt.Fprintf(&p, "## %s\n\n", topic.title)
		for _, cmd := range topic.commands {
			if cmd.summary != "" {
				p.addClientCommand(&cmd)
			}
		}
	}
	p.addIntroduction("## supvisors", "run the daemon, which takes the flags of `supervisord`", daemonExample)
	p.addUsage("supvisors [FLAGS]")
	p.addFlags(config.DaemonFlags())
	for _, c := range subcommand.All {
		p.addDaemonCommand(c)
	}
	doctest.Folder{
		Path:    "../../docs/reference",
		Command: "go test ./internal/ctl -run TestManualPages -update",
		Pages:   map[string]string{"commands.md": strings.TrimSuffix(p.String(), "\n")},
	}.Check(t, *updateTranscripts)
}

// readTranscripts returns an example invocation and its output for each command in routes, keyed by command name.
// TestDailyCommands in test/system/manual checks these transcripts on a real cluster.
func readTranscripts(t *testing.T) map[string]string {
	const path = "testdata/manual/daily-commands.md"
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	transcripts := map[string]string{}
	for _, section := range strings.Split(string(text), "\n## ")[1:] {
		name, transcript, _ := strings.Cut(section, "\n")
		transcripts[name] = strings.TrimSpace(transcript)
	}
	for _, r := range routes {
		for _, name := range r.commands {
			// The command dashboard runs until it is interrupted, so it has no transcript.
			if transcripts[name] == "" && name != "dashboard" {
				t.Errorf("%s lacks the daily command %s", path, name)
			}
		}
	}
	return transcripts
}

// commandIndex returns a table with a link to each command, by topic.
func commandIndex() string {
	var b strings.Builder
	b.WriteString("| topic | commands |\n|---|---|\n")
	for _, topic := range commands {
		var links []string
		for _, cmd := range topic.commands {
			if cmd.summary != "" {
				links = append(links, fmt.Sprintf("[%[1]s](#supervisorctl-%[1]s)", cmd.name))
			}
		}
		fmt.Fprintf(&b, "| %s | %s |\n", topic.title, strings.Join(links, ", "))
	}
	var links []string
	for _, c := range subcommand.All {
		links = append(links, fmt.Sprintf("[%[1]s](#supvisors-%[1]s)", c.Name))
	}
	fmt.Fprintf(&b, "| Commands of `supvisors` | %s |\n", strings.Join(links, ", "))
	return b.String()
}

// commandsPage builds the Markdown page of all commands.
type commandsPage struct {
	strings.Builder
	t           *testing.T
	transcripts map[string]string
}

// addSummary adds a heading, and the summary as a sentence.
func (p *commandsPage) addSummary(heading, summary string) {
	fmt.Fprintf(p, "%s\n\n%s%s.\n\n", heading, strings.ToUpper(summary[:1]), summary[1:])
}

// addIntroduction is like addSummary, and adds an example.
func (p *commandsPage) addIntroduction(heading, summary, example string) {
	p.addSummary(heading, summary)
	fmt.Fprintf(p, "```sh\n%s\n```\n\n", example)
}

func (p *commandsPage) addUsage(text string) { p.addBlock("Usage:", text) }

func (p *commandsPage) addBlock(label, text string) {
	fmt.Fprintf(p, "%s\n\n```text\n%s\n```\n\n", label, strings.TrimRight(text, "\n"))
}

// addFlags adds a table of flags. It leaves out --help and --json, which the introduction explains once.
func (p *commandsPage) addFlags(flags []cmdline.Flag) {
	var rows strings.Builder
	for line := range strings.Lines(strings.ReplaceAll(cmdline.FormatHelp(flags), "|", `\|`)) {
		names, meaning, _ := strings.Cut(strings.TrimSpace(line), "  ")
		if names != "-h, --help" && names != "--json" {
			fmt.Fprintf(&rows, "| `%s` | %s |\n", names, strings.ReplaceAll(strings.TrimSpace(meaning), "*", `\*`))
		}
	}
	if rows.Len() > 0 {
		fmt.Fprintf(p, "| flag | meaning |\n|---|---|\n%s\n", &rows)
	}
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

func (p *commandsPage) addClientCommand(cmd *command) {
	usage := helpOf(cmd.name)
	if correction := usageCorrections[cmd.name]; correction != nil {
		usage = correction.Replace(usage)
	}
	if !strings.HasPrefix(usage, cmd.name) {
		p.t.Errorf("help.txt has no usage of %s", cmd.name)
	}
	heading := "### supervisorctl " + cmd.name
	if transcript := p.transcripts[cmd.name]; transcript != "" {
		p.addSummary(heading, cmd.summary)
		p.WriteString(transcript + "\n\n")
	} else {
		p.addIntroduction(heading, cmd.summary, cmd.exampleLine())
	}
	p.addUsage(formatUsage(usage))
	if explained := helpOf(cmd.name + " strategies"); explained != "" {
		p.addBlock("Strategies:", formatUsage(explained))
	} else if cmd.strategies != nil {
		fmt.Fprintf(p, "The strategy is one of `%s`.\n\n", strings.Join(cmd.strategies, "`, `"))
	}
	p.addFlags(cmd.documentedFlags())
	for _, word := range cmd.verbs {
		verb := cmd.findVerb(word)
		p.addIntroduction("#### supervisorctl "+verb.name, verb.summary, verb.exampleLine())
		if len(verb.flags) > 0 {
			p.addFlags(verb.documentedFlags())
		}
	}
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

func (p *commandsPage) addDaemonCommand(c *subcommand.Command) {
	p.addIntroduction("### supvisors "+c.Name, c.Summary, c.Example)
	p.addUsage("supvisors " + c.Synopsis())
	if c.Details != "" {
		p.WriteString(exitStatusLine.ReplaceAllString(c.Details, "- $1: ") + "\n\n")
	}
	p.addFlags(c.AllFlags())
	if c.TakesDaemonFlags {
		p.WriteString("The command also accepts the [flags of the daemon](#supvisors).\n\n")
	}
}
