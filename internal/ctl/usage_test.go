package ctl

import (
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/ctl/console"
)

// validLines returns a valid command line for each command and each subcommand of token.
func validLines() map[*command][]string {
	special := map[string][]string{
		"audit": {"verify", "file"}, "open": {"http://127.0.0.1:1"}, "tail": {"web", "stdout"}, "loglevel": {"info"},
		"completion": {"bash"}, "token": nil, "run": {"shop", "ls"},
	}
	lines := map[*command][]string{}
	add := func(cmd *command) {
		words, isSpecial := special[cmd.name]
		if !isSpecial {
			words = slices.Repeat([]string{"1"}, max(cmd.minArgs, cmd.maxArgs))
		}
		if cmd.strategies != nil {
			words[0] = cmd.strategies[0]
		}
		lines[cmd] = append(strings.Fields(cmd.name), words...)
	}
	everyCommand := func(*command) bool { return true }
	for _, name := range commands.names(everyCommand) {
		add(commands.find(name))
	}
	for _, name := range tokenVerbs().names(everyCommand) {
		add(findTokenVerb(name))
	}
	return lines
}

// withFlag returns a command line with a flag in the last place where the command reads flags.
func withFlag(cmd *command, line []string, flag string) []string {
	at := len(line)
	if cmd.passesArgs {
		at = max(1, cmd.minArgs-1)
	}
	return slices.Insert(slices.Clone(line), at, flag)
}

func TestEveryCommandPrintsHelp(t *testing.T) {
	server := newFake(t, map[string]any{"*": true})
	for cmd, line := range validLines() {
		t.Run(cmd.name, func(t *testing.T) {
			for _, f := range cmd.allFlags() {
				if f.description == "" || !strings.Contains(cmd.helpPage(), f.syntax().Spellings()[0]) {
					t.Errorf("the help does not explain --%s", f.long)
				}
			}
			for _, flag := range []string{"--help", "-h"} {
				words := withFlag(cmd, line, flag)
				got := runWith(t, "", append([]string{"-s", server.url}, words...)...)
				if want := (result{out: cmd.helpPage()}); got != want {
					t.Errorf("%q: got %+v, want %+v", words, got, want)
				}
				var out strings.Builder
				shell := newControl(options{serverURL: server.url, interactive: true}, &console.Console{}, &out, &out)
				err := shell.runLine(t.Context(), strings.Join(words, " "))
				if err != nil || shell.exitStatus != exitSuccess || out.String() != cmd.helpPage() {
					t.Errorf("%q in the shell: got %v, status %d and %q, want the help", words, err, shell.exitStatus,
						&out)
				}
			}
			if calls := server.takeCalls(); len(calls) > 0 {
				t.Errorf("the daemon got %q, want no request", calls)
			}
		})
	}
}

func TestHelpNeedsNoConfiguration(t *testing.T) {
	var out strings.Builder
	args := []string{"supervisorctl", "-c", "/no/such/file", "stop", "--help"}
	status := run(context.Background(), args, &console.Console{}, &out, &out)
	if want := commands.find("stop").helpPage(); status != exitSuccess || out.String() != want {
		t.Errorf("got status %d and %q, want 0 and %q", status, &out, want)
	}
}

func TestEveryCommandRefusesUnknownWords(t *testing.T) {
	// Supervisor or Supvisors also rejects these command lines, so the error comes after the check of the
	// server's version.
	original := map[string]int{
		"reread": 1, "avail": 1, "reload": 1, "shutdown": 1, "version": 1, "fg": 1, "tail": 1, "maintail": 1,
		"test_start_application": 2, "test_start_process": 2, "end_sync": 2, "forget_instance": 2,
		"enable_stats": 2, "disable_stats": 2,
	}
	versions := []string{"supervisor.getVersion []", "supvisors.get_api_version []"}
	server := newFake(t, map[string]any{
		"supervisor.getVersion": apiVersion, "supvisors.get_api_version": supvisorsVersion, "*": true,
	})
	for cmd, line := range validLines() {
		t.Run(cmd.name, func(t *testing.T) {
			configErr := [][]string{withFlag(cmd, line, "--bogus"), withFlag(cmd, line, "-Z")}
			if cmd.maxArgs != unlimited {
				configErr = append(configErr, append(slices.Clone(line), "surplus"))
			}
			for _, words := range configErr {
				got := runWith(t, "", append([]string{"-s", server.url}, words...)...)
				calls := server.takeCalls()
				want, isOriginal := original[cmd.name]
				if isOriginal || cmd.passesArgs && cmd.strategies != nil {
					calls = slices.DeleteFunc(calls, func(call string) bool { return slices.Contains(versions, call) })
				}
				if !isOriginal {
					want = exitInvalidArgs
				}
				if cmd.name == "run" { // The remote command may itself end with 2.
					want = 125
				}
				if got.exit != want || got.out+got.errOut == "" || len(calls) > 0 {
					t.Errorf("%q: got %+v and requests %q, want status %d and no request", words, got, calls, want)
				}
			}
		})
	}
}

func TestWordsThatAreNoFlags(t *testing.T) {
	server := newFake(t, loadReplies(t, "cluster.json"))
	server.replies["supervisor.getVersion"] = apiVersion
	for line, want := range map[string]string{
		"stop -- --help":                      `supervisor.stopProcess ["--help"]`,
		"tail -100 web":                       `supervisor.readProcessStdoutLog ["web", -100, 0]`,
		"tail -- -f":                          `supervisor.readProcessStdoutLog ["-f", -1600, 0]`,
		"stop --nodes --help web":             `ops.on ["--help", "supervisor.getState"]`,
		"start_args web --help":               `supvisors.start_args ["web", "--help"]`,
		"start_process_args CONFIG web -h":    `supvisors.start_process [0, "web", "-h"]`,
		"start_any_process_args CONFIG w. -h": `supvisors.start_any_process [0, "w.", "-h"]`,
		"all_start_args web -- -h":            `supvisors.start_args ["web", "-- -h", false]`,
	} {
		t.Run(line, func(t *testing.T) {
			runWith(t, "", append([]string{"-s", server.url}, strings.Fields(line)...)...)
			if got := server.takeCalls(); !slices.Contains(got, want) {
				t.Errorf("got requests %q, want %s", got, want)
			}
		})
	}
}

func TestSurplusWordsThatWereIgnored(t *testing.T) {
	server := newFake(t, nil)
	for _, line := range []string{"tail web extra stdout", "tail --5 web", "apply folder --follow",
		"audit export file"} {
		t.Run(line, func(t *testing.T) {
			got := runWith(t, "", append([]string{"-s", server.url}, strings.Fields(line)...)...)
			if calls := server.takeCalls(); got.exit != exitInvalidArgs || len(calls) > 0 {
				t.Errorf("got %+v and requests %q, want status 2 and no request", got, calls)
			}
		})
	}
}

func TestListFlags(t *testing.T) {
	stop := commands.find("stop")
	in, err := stop.parse([]string{"--nodes", "n1", "--nodes=n2,n3", "web"})
	if err != nil || in.text("nodes") != "n1,n2,n3" {
		t.Errorf("a repeated --nodes: got %+v, %v; want n1,n2,n3", in, err)
	}
	server := newFake(t, map[string]any{"*": true})
	for _, line := range [][]string{
		{"stop", "--nodes=", "all"},
		{"upgrade", "--nodes", ""},
		{"restart", "--nodes", ",", "web"},
	} {
		got := runWith(t, "", append([]string{"-s", server.url}, line...)...)
		if calls := server.takeCalls(); got.exit != int(exitInvalidArgs) || len(calls) > 0 {
			t.Errorf("%q: got %+v and the requests %q, want status 2 and none", line, got, calls)
		}
	}
}
