package ctl

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/ctl/console"
	"github.com/supvisors/supvisors/rpc"
)

// observation is everything that a run of a command sends and prints.
type observation struct {
	requests, out, errOut string
	exit                  int
}

// observe runs a command line against a fake. It interrupts a command that follows a log or the history.
func observe(t *testing.T, replies map[string]any, words []string) observation {
	const maxRequests = 16
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	var requests, out, errOut outcome
	daemon := &fake{replies: replies}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		r.Body = io.NopCloser(bytes.NewReader(body))
		fmt.Fprintf(&requests, "%s %q\n", r.URL, body)
		if strings.Count(requests.String(), "\n") >= maxRequests || r.URL.Query().Get("follow") == "true" {
			interrupt()
		}
		daemon.ServeHTTP(w, r)
	}))
	defer server.Close()
	c := newControl(options{serverURL: server.URL}, console.New(strings.NewReader(""), nil, nil), &out, &errOut)
	_ = c.runLine(ctx, strings.Join(words, " ")) // The only errors are the interrupt and the end of the shell.
	withoutURL := strings.NewReplacer(server.URL, "URL").Replace
	return observation{
		requests: requests.String(),
		out:      withoutURL(out.String()),
		errOut:   withoutURL(errOut.String()),
		exit:     c.exitStatus,
	}
}

// flagReplies returns the replies of a daemon that lets every command get as far as reading its flags.
func flagReplies(t *testing.T) map[string]any {
	const moment = "2026-01-31T10:32:00Z"
	entry := map[string]any{"time": moment, "text": "text", "state": "RUNNING"}
	replies := loadReplies(t, "supervisor.json")
	maps.Copy(replies, loadReplies(t, "cluster.json"))
	maps.Copy(replies, map[string]any{
		"*": []any{}, "ops.on": []any{map[string]any{"node": "n2", "value": apiVersion}},
		"ops.history": []any{entry}, "ops.crashes": []any{entry}, "ops.crash": entry, "ops.why": entry,
		"ops.fleet": entry, "ops.releases": entry, "ops.plan_set": map[string]any{"new": true},
		"supervisor.readLog": "text", "supervisor.readProcessStdoutLog": "text",
		"supervisor.reloadConfig": []any{[]any{[]any{"new"}, []any{}, []any{}}},
		"GET /ops/logs":           `{"time": "` + moment + `", "name": "web", "text": "text"}` + "\n",
	})
	return replies
}

// TestEveryFlagHasAnEffect runs each command with and without each of its flags. The flag must change the requests or
// the output. TestEveryCommandRefusesUnknownWords covers the flags that a command does not declare.
func TestEveryFlagHasAnEffect(t *testing.T) {
	folder := t.TempDir()
	write(t, filepath.Join(folder, "web.conf"), "[program:web]\ncommand=cat\n")
	project := t.TempDir()
	write(t, filepath.Join(project, "Procfile"), "web: ./server --port $PORT\n")
	// The command init never overwrites its file, so a second run would differ even without a flag.
	observeAfresh := func(t *testing.T, replies map[string]any, words []string) observation {
		if err := os.RemoveAll(filepath.Join(project, config.AppFile)); err != nil {
			t.Fatal(err)
		}
		return observe(t, replies, words)
	}
	// For these commands, or pairs of a command and a flag, the default command line would hide the flag's
	// effect.
	lines := map[string]string{
		"audit":             "audit export",
		"apply":             "apply " + folder,
		"deploy":            "deploy web " + folder,
		"init":              "init " + project,
		"logs --utc":        "logs -t",
		"context":           "context",
		"drain":             "drain n1",
		"undrain":           "undrain n1",
		"remove-node":       "remove-node n1",
		"application_rules": "application_rules app",
		"process_rules":     "process_rules app:one",
		"apply --follow":    "apply",
		"deploy --follow":   "deploy web",
		"apply --back":      "apply",
		"deploy --back":     "deploy web",
	}
	extraReplies := map[string]map[string]any{
		"apply --wait": {"ops.plan_set": map[string]any{"fault": []any{rpc.StillRunning, "a roll-out runs"}}},
	}
	exempt := map[string]string{
		"deploy --wait":       "TestDeployWaits refuses an upload, which this daemon cannot do",
		"run --nodes":         "the node is sent in a WebSocket, which TestRunThroughAnotherNode covers",
		"login --name":        "it needs a real daemon, as in the case login-which-daemon",
		"pid --output":        "a pid is JSON as it is",
		"mcp --allow-actions": "the tests of mcp compare the lists of tools",
	}
	values := map[string]string{
		"nodes": "n2", "output": "json", "since": "1h", "until": "1h", "wait": "1h", "domain": "shop.example.com",
	}
	common := flagReplies(t)
	for cmd, line := range validLines() {
		for _, f := range cmd.flags {
			name := cmd.name + " --" + f.long
			if exempt[name] != "" {
				continue
			}
			t.Run(name, func(t *testing.T) {
				without := line
				if special := cmp.Or(lines[name], lines[cmd.name]); special != "" {
					without = strings.Fields(special)
				}
				if f != yesFlag && slices.Contains(cmd.flags, yesFlag) {
					without = withFlag(cmd, without, "--yes")
				}
				word := "--" + f.long
				if f.kind != rpc.Boolean {
					word += "=" + cmp.Or(values[f.long], "2")
				}
				with := withFlag(cmd, without, word)
				replies := maps.Clone(common)
				maps.Copy(replies, extraReplies[name])
				if got := observeAfresh(t, replies, with); got == observeAfresh(t, replies, without) {
					t.Errorf("%q does the same as %q: %+v", with, without, got)
				}
			})
		}
	}
}

func TestFlagsThatCannotWorkAreRefused(t *testing.T) {
	server := newFake(t, nil)
	for line, want := range map[string]string{
		"apply . --parallel 0":                          "--parallel must be at least 1",
		"deploy web . --parallel 0":                     "--parallel must be at least 1",
		"apply . --soak 86401":                          "--soak must be between",
		"apply --follow --back":                         "--back",
		"apply --follow --plan":                         "--plan",
		"apply --follow --wait 1m":                      "--wait",
		"apply --follow --first n1":                     "--first",
		"deploy web --follow --soak 5":                  "--soak",
		"deploy web --follow --parallel 2":              "--parallel",
		"deploy web --follow --without-missing":         "--without-missing",
		"tail -f web -o json":                           "-f cannot print JSON",
		"maintail -f -o json":                           "-f cannot print JSON",
		"stop_process web --nodes n1":                   "use stop --nodes n1",
		"stop_application shop --nodes n1":              "use stop --nodes n1",
		"start_process CONFIG web --nodes n1":           "use LOCAL",
		"restart_process LESS_LOADED web --nodes n1":    "use LOCAL",
		"start_process_args --nodes n1 CONFIG web -x":   "use LOCAL",
		"start_process LOCAL web --nodes all":           "must name one node",
		"start_process LOCAL web --nodes n1 --nodes n2": "must name one node",
		"start_process LOCAL web --nodes n[12]":         "must name one node",
		"start_application CONFIG shop --nodes n1":      "--nodes not recognized",
	} {
		t.Run(line, func(t *testing.T) {
			got := runWith(t, "", append([]string{"-s", server.url}, strings.Fields(line)...)...)
			calls := server.takeCalls()
			if got.exit != exitInvalidArgs || !strings.Contains(got.errOut, want) || len(calls) > 0 {
				t.Errorf("got %+v and the requests %q, want status 2, %q and no request", got, calls, want)
			}
		})
	}
}

func TestClientVersionAsJSON(t *testing.T) {
	if got := runWith(t, "", "version", "--client", "-o", "json"); !strings.HasPrefix(got.out, `"supervisorctl `) {
		t.Errorf("got %+v, want a JSON string", got)
	}
}
