package ctl

import (
	"io"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"testing"
)

func TestDeployRefusesMissingContent(t *testing.T) {
	if _, err := exec.LookPath("git"); err != nil {
		t.Skip("the test needs git")
	}
	t.Setenv("GIT_CONFIG_GLOBAL", os.DevNull)
	t.Setenv("GIT_CONFIG_NOSYSTEM", "1")
	url := deployServer(t, func(w http.ResponseWriter, r *http.Request) {
		io.Copy(io.Discard, r.Body)
		io.WriteString(w, `{"version": 1}`)
	})
	pointer := "version https://git-lfs.github.com/spec/v1\noid sha256:" + strings.Repeat("a", 64) + "\nsize 5000\n"
	const commit = "git init; git add .; git -c user.name=Ann -c user.email=ann@example.test commit -m First\n"
	const refusal, missing = "img/a.png\ndeploy: run git lfs pull", "not in the checkout: img/a.png\n"
	const submodule = `mkdir theme; git update-index --add --cacheinfo "160000,$(git rev-parse HEAD),theme"`
	for name, test := range map[string]struct {
		script, exclude, want string
		isArchive             bool
	}{
		"complete, with a sample": {},
		"pointer":                 {script: "cp sample img/a.png", want: refusal},
		"excluded pointer":        {script: "cp sample img/a.png", exclude: "img/"},
		"text about pointers":     {script: "cat sample .gitattributes >img/a.png"},
		"no repository":           {script: "mv sample img/a.png; rm -rf .git", want: refusal},
		"archive":                 {script: "mv sample img/a.png; rm -rf .git", isArchive: true, want: refusal},
		"sparse":                  {script: "git sparse-checkout set --cone other", want: missing},
		"deleted":                 {script: "rm -r img", want: missing},
		"deleted and excluded":    {script: "rm -r img", exclude: "img/"},
		"empty submodule":         {script: submodule, want: "empty submodules: theme\n"},
		"excluded submodule":      {script: submodule, exclude: "/theme"},
		"removed with Git":        {script: "git rm -r img"},
	} {
		t.Run(name, func(t *testing.T) {
			enterFolder(t, map[string]string{
				"supvisors.conf": "[app:shop]\nexclude=" + test.exclude,
				".gitattributes": "*.png filter=lfs\n", "img/a.png": "picture", "sample": pointer,
			})
			if output, err := exec.Command("sh", "-ec", commit+test.script).CombinedOutput(); err != nil {
				t.Fatalf("%v: %s", err, output)
			}
			source, stdin := ".", ""
			if test.isArchive {
				source, stdin = "-", zipFolder(t)
			}
			got := runWith(t, stdin, "-s", url, "deploy", source, "--plan")
			if isRefused := got.exit != 0; isRefused != (test.want != "") {
				t.Errorf("the status is wrong: %+v", got)
			}
			hasUnwantedMessage := test.want == "" && got.errOut != ""
			if !strings.Contains(got.out+got.errOut, test.want) || hasUnwantedMessage {
				t.Errorf("got %+v, want the message %q", got, test.want)
			}
		})
	}
}
