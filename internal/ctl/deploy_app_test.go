package ctl

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/supvisors/supvisors/rpc"
)

// enterFolder makes a new folder with the given files the working directory.
func enterFolder(t *testing.T, files map[string]string) {
	t.Chdir(t.TempDir())
	for name, text := range files {
		os.MkdirAll(filepath.Dir(name), 0o755)
		write(t, name, text)
	}
}

// zipFolder returns the working directory as a zip archive.
func zipFolder(t *testing.T) string {
	var b bytes.Buffer
	w := zip.NewWriter(&b)
	if err := errors.Join(w.AddFS(os.DirFS(".")), w.Close()); err != nil {
		t.Fatal(err)
	}
	return b.String()
}

// captureUpload runs a deploy that must succeed, and returns its output, and the URL and the body of its upload.
func captureUpload(t *testing.T, stdin string, args ...string) (out, target, body string) {
	t.Helper()
	url := deployServer(t, func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPut {
			data, _ := io.ReadAll(r.Body)
			target, body = r.URL.String(), string(data)
		}
		io.WriteString(w, `{"state": "done", "lines": ["ended"]}`)
	})
	got := runWith(t, stdin, append([]string{"-s", url, "deploy"}, args...)...)
	if got.exit != 0 {
		t.Fatalf("got %+v, want status 0", got)
	}
	return strings.ReplaceAll(got.out, url, "URL"), target, body
}

// checkPacked compares the contents of the files, and the targets of the links, in a gzipped tar archive.
func checkPacked(t *testing.T, packed string, want map[string]string) {
	t.Helper()
	plain, err := gzip.NewReader(strings.NewReader(packed))
	if err != nil {
		t.Fatal(err)
	}
	got := map[string]string{}
	r := tar.NewReader(plain)
	for h, err := r.Next(); err == nil; h, err = r.Next() {
		if h.Typeflag != tar.TypeDir {
			content, _ := io.ReadAll(r)
			got[h.Name] += h.Linkname + string(content)
		}
	}
	if !maps.Equal(got, want) {
		t.Errorf("got the files %q, want %q", got, want)
	}
}

func TestDeployAppFolder(t *testing.T) {
	const shop, staging = "[app:shop]\nexclude=*.conf,tmp/,!tmp/a\n", "[app:staging]\nexclude=/*,!tmp\n"
	enterFolder(t, map[string]string{
		"supvisors.conf": shop, "staging.conf": staging, "web": "code", "tmp/a": "a", ".git/HEAD": "",
	})
	if err := os.Symlink("web", "link"); err != nil {
		t.Fatal(err)
	}
	out, target, body := captureUpload(t, "")
	if want := "app:     shop\ncluster: URL\nsize:    42B in 2 files\nended\n"; out != want {
		t.Errorf("got %q, want %q", out, want)
	}
	if !strings.HasPrefix(target, "/ops/apps/shop?") || strings.Contains(target, "soak") {
		t.Errorf("got the URL %s, want that of shop without a soak", target)
	}
	checkPacked(t, body, map[string]string{"supvisors.conf": shop, "web": "code", "link": "web"})

	_, target, body = captureUpload(t, "", "-f", "staging.conf")
	if !strings.HasPrefix(target, "/ops/apps/staging?") {
		t.Errorf("got the URL %s, want that of staging", target)
	}
	checkPacked(t, body, map[string]string{"supvisors.conf": staging, "tmp/a": "a"})
}

func TestDeployAppArchive(t *testing.T) {
	for _, top := range []string{"", "shop-1/"} {
		files := map[string]string{top + "supvisors.conf": "[app:shop]\n", top + "a/supvisors.conf": "[app:other]\n"}
		enterFolder(t, files)
		zipped := zipFolder(t)
		_, target, body := captureUpload(t, zipped, "-")
		if !strings.HasPrefix(target, "/ops/apps/shop?") || body != zipped {
			t.Errorf("got %d bytes for %s, want the archive of %d bytes for shop", len(body), target, len(zipped))
		}

		files[top+"supvisors.conf"] = "[app:staging]\n"
		enterFolder(t, map[string]string{"shop.zip": zipped, "staging.conf": "[app:staging]\n"})
		_, target, body = captureUpload(t, "", "shop.zip", "-f", "staging.conf")
		if want := "/ops/apps/staging?file=shop.zip.tgz&follow=false"; target != want {
			t.Errorf("got the URL %s, want %s", target, want)
		}
		checkPacked(t, body, files)
	}
}

func TestDeployRefusesBeforeUpload(t *testing.T) {
	enterFolder(t, map[string]string{
		"big/supvisors.conf": "[app:shop]\nmaxbytes=1KB\n", "big/data": strings.Repeat("x", 2048),
		"glob/supvisors.conf": "[app:shop]\nexclude=a[\n", "set/supvisors.conf": "[program:web]\n",
	})
	write(t, "all.zip", zipFolder(t))
	url := deployServer(t, func(_ http.ResponseWriter, r *http.Request) { t.Errorf("got a request for %s", r.URL) })
	for line, want := range map[string]string{
		"deploy":                               "no app file",
		"deploy big":                           "maxbytes allows 1.0K",
		"deploy all.zip -f big/supvisors.conf": "maxbytes allows 1.0K",
		"deploy all.zip":                       "no file supvisors.conf",
		"deploy big/data":                      "damaged",
		"deploy glob":                          "not a valid pattern",
		"deploy set":                           "no section [app:NAME]",
		"deploy shop":                          "no folder or archive shop",
		"deploy shop big --plan":               "--plan is for apps",
		"deploy shop --back --plan":            "cannot be combined",
		"deploy shop big -f x":                 "cannot be combined",
		"deploy big --file=":                   "empty",
		"deploy big -o json":                   "needs --plan",
		"deploy big --wait soon":               "--wait",
		"rollback shop 0":                      "not the number of a version",
		"undeploy shop":                        "add --yes",
	} {
		got := runWith(t, "", append([]string{"-s", url}, strings.Fields(line)...)...)
		if got.exit == 0 || !strings.Contains(got.out+got.errOut, want) {
			t.Errorf("%s: got %+v, want a failure with %q", line, got, want)
		}
	}
}

func TestDeployPlan(t *testing.T) {
	enterFolder(t, map[string]string{"supvisors.conf": "[app:shop]\n"})
	for _, test := range []struct {
		plan, want string
		exit       int
	}{
		{plan: `{"version": 7}`, want: "nothing would change"},
		{plan: `{"version": 7, "files": {"total": 0}}`, want: "nothing would change"},
		{plan: `{"version": 7, "changes": true, "code": true}`, want: "differs from version 7", exit: 3},
		{
			plan: `{"changes": true, "files": {"added": ["a\nb"], "removed": ["ä"], "total": 5}}`,
			want: "  added   \"a\\nb\"\n  removed ä\n  and 3 more\n", exit: 3,
		},
		{plan: `{"changes": true, "nodes": [{"steps": [{"values": ["a -> b"]}]}]}`, want: "a -> b", exit: 3},
	} {
		url := deployServer(t, func(w http.ResponseWriter, r *http.Request) {
			if r.Method == http.MethodPut && r.URL.Query().Get("plan") != "true" {
				t.Errorf("%s would deploy", r.URL)
			}
			io.Copy(io.Discard, r.Body)
			io.WriteString(w, test.plan)
		})
		got := runWith(t, "", "-s", url, "deploy", "--plan")
		if got.exit != test.exit || !strings.Contains(got.out, test.want) {
			t.Errorf("got %+v, want %q and status %d", got, test.want, test.exit)
		}
		got = runWith(t, "", "-s", url, "deploy", "--plan", "-o", "json")
		if got.exit != test.exit || !json.Valid([]byte(got.out)) {
			t.Errorf("got %+v, want only JSON and status %d", got, test.exit)
		}
	}
}

func TestDeployWaits(t *testing.T) {
	for _, test := range []struct {
		name, wait, state string
		refusals          int32
		exit              int
	}{
		{name: "no wait", refusals: 1, exit: 1},
		{name: "roll-out", wait: "1h", state: "running", refusals: 1},
		{name: "upload", wait: "1h", state: "done", refusals: 1},
		{name: "timeout", wait: "1s", state: "done", refusals: 1000, exit: 1},
	} {
		t.Run(test.name, func(t *testing.T) {
			var uploads atomic.Int32
			var hasFollowed atomic.Bool
			url := deployServer(t, func(w http.ResponseWriter, r *http.Request) {
				switch r.URL.Path {
				case "/rpc/ops.rollout":
					hasFollowed.Store(true)
				case "/ops/releases/shop":
					if body, _ := io.ReadAll(r.Body); string(body) != "piped" {
						t.Errorf("got the upload %q, want the standard input", body)
					}
					attempt := uploads.Add(1)
					if attempt <= test.refusals {
						http.Error(w, fmt.Sprintf(`{"code": %d, "message": "busy"}`, rpc.StillRunning), http.StatusConflict)
						return
					}
				}
				fmt.Fprintf(w, `{"state": "done", "rollouts": [{"serial": 1, "state": %q}]}`, test.state)
			})
			got := runWith(t, "piped", "-s", url, "deploy", "shop", "-", "--wait="+test.wait)
			if got.exit != test.exit || !strings.Contains(got.errOut, "busy") {
				t.Errorf("got %+v, want the obstacle and status %d", got, test.exit)
			}
			if want := test.state == "running"; hasFollowed.Load() != want {
				t.Errorf("followed the other roll-out: got %v, want %v", !want, want)
			}
		})
	}
}
