package sandbox

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/supvisors/supvisors/internal/process"
)

// inBox calls f on a thread that has entered a box. The thread ends with the call.
func inBox(box *Box, f func() error) error {
	result := make(chan error)
	go func() {
		err := box.Enter("/bin/sh", func() error { return nil })
		if err == nil {
			err = f()
		}
		result <- err
	}()
	return <-result
}

func TestBoxLimitsFiles(t *testing.T) {
	if ThisSystem().Landlock == 0 {
		t.Skip("needs Landlock: Linux 5.13 with landlock among its security modules")
	}
	dir := t.TempDir()
	for _, name := range []string{"data", "code", "other"} {
		must(t, os.Mkdir(filepath.Join(dir, name), 0o755))
		must(t, os.WriteFile(filepath.Join(dir, name, "file"), nil, 0o644))
	}
	writable := []string{dir + "/data", "-" + dir + "/optional"}
	for _, tt := range []struct {
		readable          []string
		folder            string
		mayRead, mayWrite bool
	}{
		{folder: "data", mayRead: true, mayWrite: true},
		{folder: "other", mayRead: true},
		{readable: []string{dir + "/code"}, folder: "data", mayRead: true, mayWrite: true},
		{readable: []string{dir + "/code"}, folder: "code", mayRead: true},
		{readable: []string{dir + "/code"}, folder: "other"},
	} {
		var readErr, writeErr error
		box := &Box{NoNewPrivileges: true, Files: &Files{Writable: writable, Readable: tt.readable}}
		must(t, inBox(box, func() error {
			_, readErr = os.ReadFile(filepath.Join(dir, tt.folder, "file"))
			writeErr = os.WriteFile(filepath.Join(dir, tt.folder, "file"), nil, 0o644)
			return os.WriteFile("/dev/null", nil, 0)
		}))
		if errors.Is(readErr, fs.ErrPermission) == tt.mayRead || errors.Is(writeErr, fs.ErrPermission) == tt.mayWrite {
			t.Errorf("%+v: got %v for reading and %v for writing", tt, readErr, writeErr)
		}
	}

	box := &Box{NoNewPrivileges: true, Files: &Files{Readable: []string{dir + "/missing"}}}
	err := inBox(box, func() error { return nil })
	if refusal, ok := errors.AsType[*Error](err); !ok || refusal.Option != "readable" {
		t.Errorf("got %v for a missing path, want an error that names readable", err)
	}
}

func TestResolverFolder(t *testing.T) {
	dir, err := filepath.EvalSymlinks(t.TempDir())
	must(t, err)
	must(t, os.Mkdir(dir+"/resolve", 0o755))
	must(t, os.WriteFile(dir+"/resolve/stub.conf", nil, 0o644))
	for target, want := range map[string]string{
		"resolve/stub.conf":        dir + "/resolve",
		dir + "/resolve/stub.conf": dir + "/resolve",
		"resolve/later.conf":       dir + "/resolve",
		"missing/stub.conf":        "",
		"/dev/null":                "",
	} {
		must(t, os.Symlink(target, dir+"/resolv.conf"))
		if got := resolverFolder(dir + "/resolv.conf"); got != want {
			t.Errorf("link to %s: got %q, want %q", target, got, want)
		}
		must(t, os.Remove(dir+"/resolv.conf"))
	}
}

func TestSoleGrants(t *testing.T) {
	p := &process.Protection{
		Protect:  true,
		State:    []string{"pg"},
		Runtime:  []string{"pg"},
		Writable: []string{"-/var/log/a.log", "/srv/web/a", "/var/lib/pg/a", "/var/run/pg/a", "/tmp/a", "/opt/a"},
		Readable: []string{"/etc/a", "/opt", "/srv/website"},
	}
	want := []Grant{
		{Option: "writable", Path: "/var/log/a.log"},
		{Option: "writable", Path: "/opt/a"},
		{Option: "readable", Path: "/opt"},
		{Option: "readable", Path: "/srv/website"},
	}
	if got := (System{Root: true}).SoleGrants(p, "/srv/web", ""); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
