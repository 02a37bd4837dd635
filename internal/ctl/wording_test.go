package ctl

import (
	"cmp"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/apps/runstream"
)

const lacksCommand = ": this server lacks the command: it is Supervisor, too old, or not configured for it\n"

// nativeCalls has the command lines of all native commands that need a daemon, by their exit status for a server that
// lacks them.
var nativeCalls = map[int][]string{
	exitGeneric: {
		"apply . --yes", "apply --follow", "audit export", "audit verify", "backup saved", "backup -",
		"confirm-voters --yes", "crash web", "crashes", "deploy . --plan -o json", "deploy shop .", "deploy shop --back",
		"deploy shop --follow", "doctor", "doctor --nodes all", "drain n1", "fleet", "history", "join-token", "logs",
		"notify-test mail", "plan", "releases", "remove-node n1", "revoke n1", "rollback shop", "rotate-authority",
		"rotate-secret", "seize web --yes", "services", "token create ci", "token list", "token revoke ci", "top",
		"undeploy shop --yes", "undrain n1", "upgrade", "upgrade --nodes all", "why web",
	},
	exitUnimplemented: {
		"apps", "nodes", "rebalance", "scale web=2", "secret import shop -", "secret list shop", "secret rm shop KEY",
		"secret set shop KEY", "token create ci --login", "data", "data save shop saved", "data move shop n1",
		"data restore shop --yes",
	},
	runstream.StatusFailed: {"run shop -- true"},
}

func TestNativeCallsAreComplete(t *testing.T) {
	// These commands never use the server that -s names, or only on behalf of other commands.
	covered := []string{"completion", "context", "dashboard", "init", "login", "logout", "mcp", "passwd"}
	covered = append(covered, "wait") // It outlasts a daemon that is down; see TestWait.
	for _, lines := range nativeCalls {
		for _, line := range lines {
			covered = append(covered, strings.Fields(line)[0])
		}
	}
	for _, name := range commands.namesOfFamily(familyNative) {
		if !slices.Contains(covered, name) {
			t.Errorf("nativeCalls lacks the command %s", name)
		}
	}
}

func TestNativeCommandsWithoutOurDaemon(t *testing.T) {
	t.Chdir(t.TempDir())
	write(t, "supvisors.conf", "[app:shop]\n[program:web]\ncommand=true\n")
	sockets := t.TempDir()
	write(t, filepath.Join(sockets, "stale"), "")
	supervisor := newFake(t, map[string]any{
		"supervisor.getVersion":        "3.0",
		"supervisor.getAllProcessInfo": []any{map[string]any{"group": "web", "name": "web"}},
	})
	for lacksStatus, lines := range nativeCalls {
		for _, line := range lines {
			t.Run(line, func(t *testing.T) {
				cmd, _ := commands.resolve(strings.Fields(line))
				check := func(url string, status int, text string) {
					got := runWith(t, "", append([]string{"-s", url}, strings.Fields(line)...)...)
					if got.exit != status || got.out != "" || !strings.Contains(got.errOut, cmd.name+text) {
						t.Errorf("got %+v, want status %d and %q on stderr", got, status, cmd.name+text)
					}
				}
				for _, name := range []string{"none", "stale"} {
					url := "unix://" + filepath.Join(sockets, name)
					check(url, cmp.Or(cmd.usageStatus, exitStatusUnknown), ": cannot reach the daemon at "+url)
				}
				check(supervisor.url, lacksStatus, lacksCommand)
			})
		}
	}
	want := result{errOut: "status -o" + lacksCommand, exit: exitGeneric}
	if got := runWith(t, "", "-s", supervisor.url, "status", "-o", "json"); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}
