package ctl

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/lib/cmdline"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/testutil/doctest"
)

// TestManPage checks that the man page has the flags and the commands of the command table.
func TestManPage(t *testing.T) {
	var man strings.Builder
	for _, topic := range commands {
		fmt.Fprintf(&man, ".SS %s\n", topic.title)
		for _, line := range topic.commands {
			if line.summary == "" {
				continue
			}
			man.WriteString(manEntry(&line))
			for _, verb := range line.verbs {
				man.WriteString(manEntry(line.findVerb(verb)))
			}
		}
	}
	const manPage = "../../tools/package/man/supervisorctl.1"
	for _, section := range []doctest.Section{
		{File: manPage, After: ".SH OPTIONS\n", Text: cmdline.FormatMan(ctlFlags), Before: ".PP\n"},
		{File: manPage, After: ".SH ACTIONS\n", Text: man.String(), Before: ".SH EXIT STATUS\n"},
	} {
		section.Check(t, *updateTranscripts)
	}
}

func manEntry(cmd *command) string {
	flags := slices.DeleteFunc(cmd.documentedFlags(), func(f cmdline.Flag) bool { return f.Long == helpFlag.long })
	return cmdline.FormatManCommand(cmd.name, cmd.summary, cmd.exampleLine(), flags)
}

func TestExamplesAreValid(t *testing.T) {
	var all []*command
	for _, name := range commands.names(func(*command) bool { return true }) {
		cmd := commands.find(name)
		all = append(all, cmd)
		for _, verb := range cmd.verbs {
			all = append(all, cmd.findVerb(verb))
		}
	}
	for _, cmd := range all {
		words, err := process.SplitCommand(cmd.exampleLine())
		if err != nil {
			t.Fatal(err)
		}
		resolved, args := commands.resolve(words[1:])
		in, err := resolved.parse(args)
		if err != nil {
			t.Errorf("%s: %v", cmd.exampleLine(), err)
		} else if usageErr := in.findUsageError(); usageErr != nil {
			t.Errorf("%s: %s", cmd.exampleLine(), usageErr.text)
		}
	}
}

func TestSpellingsOfACommandLine(t *testing.T) {
	replies := flagReplies(t)
	for line, same := range map[string]string{
		"logs -tn5":                 "logs --time -n 5",
		"logs -n=5":                 "logs -n 5",
		"avail --json":              "avail -o json",
		"apply --back -y --soak 2m": "apply --back --yes --soak 120",
		"forget-instance n2":        "forget_instance n2",
		"remove_node n2":            "remove-node n2",
		"help token create":         "token create --help",
	} {
		got, want := observe(t, replies, strings.Fields(line)), observe(t, replies, strings.Fields(same))
		if got != want || got.exit == exitInvalidArgs {
			t.Errorf("%s: got %+v, want %+v", line, got, want)
		}
	}
}

// TestUnknownCommands checks that an unknown command prints Supervisor's message on standard output, and
// suggestions on standard error.
func TestUnknownCommands(t *testing.T) {
	server := newFake(t, nil)
	for _, c := range []struct {
		words []string
		want  result
	}{
		{[]string{"statsu"}, result{"*** Unknown syntax: statsu\n", "Did you mean status?\n", 1}},
		{[]string{"join-tokens"}, result{"*** Unknown syntax: join-tokens\n", "Did you mean join-token?\n", 1}},
		{[]string{"foo", "x"}, result{"*** Unknown syntax: foo x\n", "Did you mean forget_instance?\n", 1}},
		{
			[]string{"reboot"},
			result{"*** Unknown syntax: reboot\n",
				"Did you mean rebalance, releases, reload, remove, remove-node, reread, reread_rules, restart, restart_application, restart_process, restart_sequence, revoke?\n", 1},
		},
		{[]string{"sx"}, result{"*** Unknown syntax: sx\n", "Write help all for a list of all commands.\n", 1}},
		{[]string{"bogus"}, result{"*** Unknown syntax: bogus\n", "", 1}},
		{
			[]string{"mstop", "web*"},
			result{"*** Unknown syntax: mstop web*\n",
				"mstop is a command of a plugin, which is not needed here. Write: stop 'web*'\n", 1},
		},
		{
			[]string{"serialrestart", "all"},
			result{"*** Unknown syntax: serialrestart all\n",
				"serialrestart is a command of a plugin, which is not needed here. Write: restart --rolling 'web*'\n",
				1},
		},
		{[]string{"help", "histroy"}, result{"*** No help on histroy\n", "Did you mean history?\n", 0}},
	} {
		if got := runWith(t, "", append([]string{"-s", server.url}, c.words...)...); got != c.want {
			t.Errorf("%q: %+v, want %+v", c.words, got, c.want)
		}
	}
}
