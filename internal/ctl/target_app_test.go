package ctl

import (
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/ctl/console"
)

func TestContextOfApp(t *testing.T) {
	t.Setenv("XDG_CONFIG_HOME", t.TempDir())
	var lastLogin string
	for _, name := range []string{"prod", "test", "last"} {
		secrets := []any{map[string]any{"name": "on_" + name}}
		lastLogin, _ = startFakeCluster(t, &fake{replies: map[string]any{"ops.secret_list": secrets}})
		runWithoutFile(t, "login", lastLogin, "--name", name)
	}
	enterFolder(t, map[string]string{
		"supvisors.conf": "[app:shop]\ncontext=prod\n",
		"staging.conf":   "[app:staging]\ncontext=test\na mistake\n",
		"demo.conf":      "[app:demo]\n",
		"lost.conf":      "[app:lost]\ncontext=gone\n",
		"a.conf":         "[app:twice]\ncontext=prod\n",
		"b.conf":         "[app:twice]\ncontext=test\n",

		"deploy/eu/beta.conf": "[app:beta]\ncontext=test\n",
		"vendor/shop.conf":    "[app:shop]\ncontext=test\n",
		"a/b/c/d/deep.conf":   "[app:shop]\ncontext=test\n",
	})
	const missing = "lost.conf:2: there is no context gone"
	for line, want := range map[string]string{
		"secret list shop":                      "on_prod",
		"secret list staging":                   "on_test",
		"secret list beta":                      "on_test",
		"secret list blog":                      "on_last",
		"secret list demo":                      "--context",
		"secret list twice":                     "--context",
		"--context test secret list lost":       "on_test",
		"deploy -f supvisors.conf -f lost.conf": missing,
		"deploy -f lost.conf --back":            missing,
		"rollback lost":                         missing,
		"run lost -- true":                      missing,
		"scale lost:web=1":                      missing,
		"restart --rolling lost":                missing,
	} {
		if got := runWithoutFile(t, strings.Fields(line)...); !strings.Contains(got.out+got.errOut, want) {
			t.Errorf("%s: got %+v, want %q", line, got, want)
		}
	}

	var out outcome
	shell := console.New(strings.NewReader("secret list shop\nsecret list blog\n"), &out, nil)
	run(t.Context(), []string{"supervisorctl"}, shell, &out, &out)
	if _, rest, _ := strings.Cut(out.String(), "on_prod"); !strings.Contains(rest, "on_last") {
		t.Errorf("the shell does not return to its context: %s", out.String())
	}
	t.Setenv(loginVariable, lastLogin)
	if got := runWithoutFile(t, "secret", "list", "shop"); !strings.Contains(got.out, "on_last") {
		t.Errorf("got %+v, want the cluster of %s", got, loginVariable)
	}
}

func TestDeployArchiveWithContext(t *testing.T) {
	enterFolder(t, map[string]string{"supvisors.conf": "[app:shop]\ncontext=gone\n", "web": "code"})
	_, _, body := captureUpload(t, zipFolder(t), "-")
	checkPacked(t, body, map[string]string{"supvisors.conf": "[app:shop]\n; context=gone\n", "web": "code"})
}

func TestOverlayInSubfolderIsAmbiguous(t *testing.T) {
	enterFolder(t, map[string]string{
		"chat/supvisors.conf":      "[app:chat]\ncontext=prod\n",
		"chat/deploy/staging.conf": "[app:chat]\ncontext=staging\n",
	})
	if found, err := findFolderContext([]string{"chat"}, "staging"); found.Text != "" || err != nil {
		t.Errorf("outside the project: got %q, %v, want no context", found.Text, err)
	}
	t.Chdir("chat")
	if found, err := findFolderContext([]string{"chat"}, "staging"); err == nil {
		t.Errorf("got the context %q, want an error", found.Text)
	}
}
