package ctl

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
)

// TestTopicsInManual checks that the manual and the man page contain the overview from the command table.
func TestTopicsInManual(t *testing.T) {
	var page, man strings.Builder
	for _, topic := range commands {
		fmt.Fprintf(&page, "### %s\n\n| command | does |\n|---|---|\n", topic.title)
		fmt.Fprintf(&man, ".SS %s\n", topic.title)
		for _, line := range topic.commands {
			if line.summary == "" {
				continue
			}
			fmt.Fprintf(&page, "| `%s` | %s |\n", line.name, line.summary)
			fmt.Fprintf(&man, ".TP\n.B %s\n%s.\n", strings.ReplaceAll(line.name, "-", `\-`),
				strings.ToUpper(line.summary[:1])+strings.ReplaceAll(line.summary[1:], "-", `\-`))
		}
		page.WriteString("\n")
	}
	for _, part := range []struct{ file, after, text, before string }{
		{"../../docs/commands.md", "explains the flags.\n\n", strings.TrimSuffix(page.String(), "\n"), ""},
		{"../../tools/package/man/supervisorctl.1", ".SH ACTIONS\n", man.String(), ".SH EXIT STATUS\n"},
	} {
		data, err := os.ReadFile(part.file)
		if err != nil {
			t.Fatal(err)
		}
		head, rest, begins := strings.Cut(string(data), part.after)
		at := strings.Index(rest, part.before)
		if part.before == "" {
			at = len(rest)
		}
		if !begins || at < 0 {
			t.Fatalf("%s has no place for it", part.file)
		}
		if rest[:at] == part.text {
			continue
		}
		if !*updateTranscripts {
			t.Errorf("%s is not what go test ./internal/ctl -run Topics -update makes it", part.file)
			continue
		}
		if err := os.WriteFile(part.file, []byte(head+part.after+part.text+rest[at:]), 0o644); err != nil {
			t.Fatal(err)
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
		{[]string{"sx"}, result{"*** Unknown syntax: sx\n", "Write help for a list of all commands.\n", 1}},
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
	r := runWith(t, "", "-s", server.url, "help")
	for _, name := range []string{"why", "history", "doctor", "logs", "top", "token", "completion"} {
		if slices.Contains(strings.Fields(r.out), name) || !strings.Contains(r.errOut, "\n  "+name+" ") {
			t.Errorf("help tells of %s in the wrong place, or not at all:\n%s", name, r.errOut)
		}
	}
	if strings.Contains(r.errOut, "sstate") {
		t.Error("a server without Supvisors has commands of a cluster")
	}
}
