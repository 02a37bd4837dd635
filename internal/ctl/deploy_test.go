package ctl

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
)

// deployServer starts a fake daemon that passes uploads and JSON calls to handle.
func deployServer(t *testing.T, handle http.HandlerFunc) (url string) {
	rest := &fake{replies: map[string]any{"supervisor.getVersion": "3.0"}}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/RPC2" {
			rest.ServeHTTP(w, r)
		} else {
			handle(w, r)
		}
	}))
	t.Cleanup(server.Close)
	return server.URL
}

const begunRollout = `{"serial": 1, "state": "running", "lines": ["begun"]}`

func TestDeployFollowsThroughRestart(t *testing.T) {
	for state, wantExit := range map[string]int{"done": 0, "degraded": 1, "back": 1} {
		t.Run(state, func(t *testing.T) {
			var requests atomic.Int32
			url := deployServer(t, func(w http.ResponseWriter, r *http.Request) {
				switch requests.Add(1) {
				case 1:
					if body, _ := io.ReadAll(r.Body); string(body) != "piped" {
						t.Errorf("got the upload %q, want the standard input", body)
					}
					io.WriteString(w, begunRollout)
				case 2:
					http.Error(w, `{"code": 6, "message": "SHUTDOWN_STATE"}`, http.StatusConflict)
				case 3:
					panic(http.ErrAbortHandler)
				case 4:
					http.Error(w, "", http.StatusBadGateway)
				default:
					io.WriteString(w, `{"rollout": {"state": "`+state+`", "lines": ["begun", "ended"]},
						"output": [{"node": "n1", "text": "built\u001b"}]}`)
				}
			})
			got := runWith(t, "piped", "-s", url, "deploy", "shop", "-")
			if want := "begun\nn1 | built\\x1b\nended\n"; got.out != want || got.exit != wantExit {
				t.Errorf("got %+v, want %q and status %d", got, want, wantExit)
			}
		})
	}
}

func TestDeployExplainsLimitOfProxy(t *testing.T) {
	url := deployServer(t, func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, "<html>", http.StatusRequestEntityTooLarge)
	})
	got := runWith(t, "", "-s", url, "deploy", "shop", "-")
	if !strings.Contains(got.out+got.errOut, "client_max_body_size") || got.exit != 1 {
		t.Errorf("got %+v, want the option of the proxy and status 1", got)
	}
}

func TestPackLeavesOutGit(t *testing.T) {
	dir := t.TempDir()
	for _, name := range []string{".git/HEAD", ".gitignore", "module/.git", "module/a"} {
		os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o755)
		if err := os.WriteFile(filepath.Join(dir, name), nil, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	var packed bytes.Buffer
	url := deployServer(t, func(w http.ResponseWriter, r *http.Request) {
		io.Copy(&packed, r.Body)
		io.WriteString(w, `{"state": "done"}`)
	})
	if got := runWith(t, "", "-s", url, "deploy", "shop", dir); got.exit != 0 {
		t.Fatalf("got %+v, want status 0", got)
	}
	plain, _ := gzip.NewReader(&packed)
	r := tar.NewReader(plain)
	var got []string
	for h, err := r.Next(); err == nil; h, err = r.Next() {
		got = append(got, h.Name)
	}
	if want := []string{".", ".gitignore", "module", "module/a"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
