package ctl

import (
	"strings"
	"testing"
)

func TestAppOfFolderInScripts(t *testing.T) {
	server := newFake(t, map[string]any{"supervisor.getVersion": apiVersion, "ops.secret_list": []any{}})
	enterFolder(t, map[string]string{"supvisors.conf": "[app:shop]\n"})
	runWith(t, "", "-s", server.url, "secret", "list")
	expectCall(t, server, `ops.secret_list ["shop"]`)
	for line, want := range map[string]string{
		"rollback":       "rollback shop\n",
		"undeploy":       "undeploy shop\n",
		"secret set A=b": "secret set shop\n",
		"data save":      "data save shop\n",
		"deploy shop":    "deploy without a name\n",
		"stop":           "",
	} {
		got := runWith(t, "y\n", append([]string{"-s", server.url}, strings.Fields(line)...)...)
		calls := strings.Join(server.takeCalls(), "\n")
		if got.exit == exitSuccess || !strings.HasSuffix(got.errOut, want) || strings.Contains(calls, "shop") {
			t.Errorf("%s: got %+v after %q, want a refusal that ends with %q", line, got, calls, want)
		}
	}
}

func TestRollbackConfirmsAppOfFolder(t *testing.T) {
	server := newFake(t, liveReplies())
	enterFolder(t, map[string]string{"supvisors.conf": "[app:shop]\n"})
	for answer, want := range map[string]bool{"\r": false, "y\r": true} {
		s := startTerminal(t, "xterm", "-s", server.url, "rollback")
		s.expect("shop, the app of ./supvisors.conf, on " + server.url)
		s.expect("y/N? ")
		s.send(answer)
		<-s.exited
		if calls := strings.Join(server.takeCalls(), "\n"); strings.Contains(calls, `ops.rollback ["shop"`) != want {
			t.Errorf("%q: got the calls %q, want a rollback = %v", answer, calls, want)
		}
	}
}

func TestAdviceInFolderOfApp(t *testing.T) {
	server := newDaemonWithoutNames(t)
	enterFolder(t, map[string]string{"supvisors.conf": "[app:django]\n"})
	for line, want := range map[string]string{
		"restart":           "begin with: restart django\n",
		"run -- python3 -V": "begin with: run django --\n",
		"reread":            "write: deploy\n",
		"update django":     "write: deploy\n",
		"update mail":       "",
		"run django -- ls":  "",
		"run djnago -- ls":  "",
	} {
		got := runWith(t, "", append([]string{"-s", server.url}, strings.Fields(line)...)...)
		hasAdvice := strings.Contains(got.errOut, folderAppHint) || strings.Contains(got.errOut, "write: deploy")
		if !strings.HasSuffix(got.errOut, want) || hasAdvice != (want != "") {
			t.Errorf("%s: got %+v, want the advice %q", line, got, want)
		}
	}
}
