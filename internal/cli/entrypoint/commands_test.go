package entrypoint

import (
	"bytes"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/lib/cmdline/subcommand"
)

func TestCommands(t *testing.T) {
	for _, c := range subcommand.All {
		if commands[c.Name] == nil {
			t.Errorf("the help lists %s, which does not exist", c.Name)
		}
	}
	if len(commands) != len(subcommand.All) {
		t.Errorf("there are %d commands, and the help lists %d", len(commands), len(subcommand.All))
	}
	for word, want := range map[string]string{
		"chek":   "Did you mean supvisors check?\n",
		"status": "Did you mean supervisorctl status?\n",
		"xyzzy":  "For help, use supvisors -h\n",
	} {
		var out, errs bytes.Buffer
		if code := runCommand([]string{"supvisors", word}, &out, &errs); code != 2 || out.Len() > 0 ||
			!strings.HasSuffix(errs.String(), want) {
			t.Errorf("%s: %d %s%s", word, code, &out, &errs)
		}
	}
}

// TestCommandsCheckTheirArguments checks that each command handles help and invalid flags before it reads its
// configuration, which does not exist here.
func TestCommandsCheckTheirArguments(t *testing.T) {
	conf := []string{"-c", "/no/such/file"}
	valid := map[string][]string{
		"check":    conf,
		"cluster":  append([]string{"init", "--yes"}, conf...),
		"join":     append([]string{"svj_x"}, conf...),
		"restore":  append([]string{"/no/such/backup"}, conf...),
		"import":   {"/no/such/Procfile"},
		"rest":     {"-u", "unix:///no/such/socket"},
		"pidproxy": {"/no/such/pidfile", "/no/such/command"},
	}
	for _, c := range subcommand.All {
		for word, want := range map[string]int{"--help": 0, "-h": 0, "--bogus": 2, "--version": 2, "surplus": 2} {
			// These two commands accept any number of arguments.
			if word == "surplus" && (c.Name == "import" || c.Name == "pidproxy") {
				continue
			}
			t.Run(c.Name+" "+word, func(t *testing.T) {
				args := append([]string{"supvisors", c.Name, word}, valid[c.Name]...)
				var out, errs bytes.Buffer
				got := runCommand(args, &out, &errs)
				isHelp := strings.Contains(out.String(), "Usage: ") && errs.Len() == 0
				isRefusal := out.Len() == 0 && errs.Len() > 0 &&
					!strings.Contains(errs.String(), "could not find config")
				if got != want || want == 0 && !isHelp || want == 2 && !isRefusal {
					t.Errorf("got status %d, output %q and errors %q, want status %d", got, &out, &errs, want)
				}
			})
		}
	}
}

func TestHelpAndCompletionFollowTheTable(t *testing.T) {
	for line, want := range map[string]string{
		"help check":                 subcommand.Check.Help(),
		"help cluster init":          subcommand.Cluster.Help(),
		"restore --bogus file -h":    subcommand.Restore.Help(),
		"completion words res":       "restore\nrest\n",
		"completion words cluster i": "init\n",
		"completion words check --r": "--rule\n",
		"completion words --nod":     "--nodaemon\n",
	} {
		var out bytes.Buffer
		if status := runCommand(strings.Fields("supvisors "+line), &out, &out); status != 0 || out.String() != want {
			t.Errorf("%s: got status %d and %q, want %q", line, status, &out, want)
		}
	}
}

func TestSupvisorsflaskLink(t *testing.T) {
	var out bytes.Buffer
	code := runCommand([]string{"/usr/bin/supvisorsflask", "--help"}, &out, &out)
	if code != 0 || out.String() != subcommand.REST.Help() {
		t.Errorf("got status %d and %q, want the help of supvisors rest", code, &out)
	}
}
