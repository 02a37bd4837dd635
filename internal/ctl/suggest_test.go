package ctl

import (
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/access/login"
	"github.com/supvisors/supvisors/internal/ctl/console"
	"github.com/supvisors/supvisors/rpc"
)

func newDaemonWithoutNames(t *testing.T) *fake {
	type object = map[string]any
	program := func(name string) object {
		return object{"group": "django", "name": name, "bare_name": true, "replicas": []any{object{"name": name + "_0"}}}
	}
	return newFake(t, object{
		"supervisor.getVersion":        apiVersion,
		"supervisor.getAllProcessInfo": []any{runningProcess("mail", "smtp"), runningProcess("mail", "smtp")},
		"ops.locate":                   []any{},
		"ops.replicas":                 []any{program("web"), program("worker")},
		"*":                            object{"fault": []any{rpc.BadName, "BAD_NAME: x"}},
	})
}

func TestNamesAndFlagsAfterTypo(t *testing.T) {
	server := newDaemonWithoutNames(t)
	for line, want := range map[string]string{
		"why web":                    "web: did you mean django:web?",
		"restart web":                "web: did you mean django:web?",
		"signal HUP wroker":          "wroker: did you mean django:worker?",
		"tail smtp stderr":           "smtp: did you mean mail:smtp?",
		"status djano":               "djano: did you mean django?",
		"status mial":                "mial: did you mean mail:*?",
		"stop djnago:*":              "djnago:*: did you mean django:*?",
		"pid django:wbe":             "django:wbe: did you mean django:web?",
		"history djano":              "djano: did you mean django?",
		"scale web=4":                "web: did you mean django:web?",
		"rollback djnago 3":          "djnago: did you mean django?",
		"apps djnago":                "djnago: did you mean django?",
		"secret list djnago":         "djnago: did you mean django?",
		"remove mial":                "mial: did you mean mail?",
		"stop other":                 "",
		"stop mail:smtp":             "",
		"deploy --dry-run":           "--dry-run: did you mean --plan?",
		"logs --tail 5":              "--tail: did you mean -n?",
		"logs --tail=5":              "--tail: did you mean -n?",
		"logs --tail":                "--tail: did you mean -f?",
		"logs --tail -a shop":        "--tail: did you mean -f?",
		"logs --folow":               "--folow: did you mean --follow?",
		"restart --roll web":         "--roll: did you mean --rolling?",
		"--contxt=prod status":       "--contxt: did you mean --context?",
		"stop --context prod django": "--context belongs before the command",
		"apps --dry-run":             "",
	} {
		got := runWith(t, "", append([]string{"-s", server.url}, strings.Fields(line)...)...)
		isRight := strings.HasSuffix(got.errOut, want+"\n") && strings.Count(got.errOut, want) == 1
		if want == "" {
			isRight = !strings.Contains(got.errOut, "did you mean")
		}
		if !isRight || got.exit == exitSuccess || strings.Contains(got.out, "did you mean") {
			t.Errorf("%s: got %+v, want a failure that ends with %q", line, got, want)
		}
	}
}

func TestSuggestionsInScripts(t *testing.T) {
	server := newDaemonWithoutNames(t)
	for line, want := range map[string]bool{"stop web": false, "stop --node n1 web": false, "scale web=4": true} {
		path := filepath.Join(t.TempDir(), "stderr")
		errOut, err := os.Create(path)
		if err != nil {
			t.Fatal(err)
		}
		write(t, path+".conf", "[supervisorctl]\nserverurl="+server.url+"\n")
		args := append([]string{"supervisorctl", "-c", path + ".conf"}, strings.Fields(line)...)
		run(t.Context(), args, &console.Console{}, &outcome{}, errOut)
		errOut.Close()
		if text, _ := os.ReadFile(path); strings.Contains(string(text), "did you mean") != want {
			t.Errorf("%s: got %q, want a suggestion = %v", line, text, want)
		}
	}
}

func TestRefusedConnectionNamesLogin(t *testing.T) {
	t.Setenv("XDG_CONFIG_HOME", t.TempDir())
	enterFolder(t, map[string]string{"supervisord.conf": "[supervisorctl]\nserverurl=unix://%(here)s/none\n"})
	for _, command := range []string{"status", "shutdown", "reload", "apps"} {
		if got := runWithoutFile(t, command); !strings.HasSuffix(got.errOut, "supervisorctl login\n") {
			t.Errorf("%s: got %+v, want advice to log in", command, got)
		}
	}
}

func TestExpiredLogin(t *testing.T) {
	const reason = "the token ci expired on 2026-01-31 10:00 UTC"
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set(rpc.ReasonHeader, reason)
		w.WriteHeader(http.StatusUnauthorized)
	}))
	defer server.Close()
	nodes := []login.Node{{Name: "n1", Address: server.Listener.Addr().String()}}
	t.Setenv(loginVariable, login.Login{Nodes: nodes, Trust: login.Trust{PlainHTTP: true}, Token: "secret"}.Encode())
	t.Setenv(tokenVariable, "secret")
	for _, command := range []string{"status", "apps"} {
		for _, got := range []result{runWithoutFile(t, command), runWith(t, "", "-s", server.URL, command)} {
			text := got.out + got.errOut
			if got.exit != exitGeneric || strings.Count(text, reason) != 1 || !strings.Contains(text, "token create") {
				t.Errorf("%s: got %+v, want the reason and the way to a new login", command, got)
			}
		}
	}
}

func TestEmptyTailSuggestsLogs(t *testing.T) {
	type object = map[string]any
	replicas := []any{object{"name": "web_0", "node": "n1"}, object{"name": "web_1", "node": "n1"}}
	for log, want := range map[string]bool{"": true, "hello": false} {
		server := newFake(t, object{
			"supervisor.getVersion":           apiVersion,
			"supervisor.readProcessStdoutLog": log,
			"ops.on":                          []any{object{"node": "n1", "value": log}},
			"ops.replicas":                    []any{object{"group": "shop", "name": "web", "server": "n1", "replicas": replicas}},
			"*":                               []any{},
		})
		got := runWith(t, "", "-s", server.url, "tail", "shop:web")
		if got.exit != exitSuccess || strings.HasSuffix(got.errOut, "logs shop:web\n") != want {
			t.Errorf("%q: got %+v, want a suggestion = %v", log, got, want)
		}
	}
}
