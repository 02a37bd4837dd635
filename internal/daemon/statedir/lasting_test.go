package statedir

import (
	"cmp"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/config"
)

func TestLastingStateFolder(t *testing.T) {
	root, err := filepath.EvalSymlinks(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	for _, dir := range []string{"tmp", "own", "etc", "memory", "lib" + root + "/tmp/used.state"} {
		if err := os.MkdirAll(filepath.Join(root, dir), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	if err := errors.Join(os.Symlink("tmp", root+"/link"), os.WriteFile(root+"/file", nil, 0o600)); err != nil {
		t.Fatal(err)
	}
	// In the table, ~ stands for root.
	for _, test := range []struct{ name, config, pidfile, given, ownTemp, parents, want string }{
		{name: "on a disk", config: "~/etc/s.conf", pidfile: "~/var/s.pid"},
		{name: "on a disk with a temporary file", config: "~/tmp/s.conf", pidfile: "~/var/s.pid"},
		{name: "temporary", config: "~/etc/s.conf", pidfile: "~/tmp/s.pid", want: "~/lib~/tmp/s.state"},
		{name: "behind a link", config: "~/etc/s.conf", pidfile: "~/link/a/s.pid", want: "~/lib~/link/a/s.state"},
		{name: "in TMPDIR", config: "~/etc/s.conf", pidfile: "~/own/s.pid", ownTemp: "~/own", want: "~/lib~/own/s.state"},
		{name: "in memory", config: "~/etc/s.conf", pidfile: "~/memory/a/s.pid", want: "~/lib~/memory/a/s.state"},
		{name: "all in memory", config: "~/memory/s.conf", pidfile: "~/memory/a/s.pid"},
		{name: "on a volume below a temporary folder", config: "~/etc/s.conf", pidfile: "/dev/pts/s.pid"},
		{name: "set by a user", config: "~/etc/s.conf", pidfile: "~/tmp/s.pid", given: "~/tmp/state"},
		{name: "a trial", config: "~/tmp/a/etc/s.conf", pidfile: "~/tmp/a/run/s.pid"},
		{name: "a trial in TMPDIR", config: "~/own/s.conf", pidfile: "~/own/s.pid", ownTemp: "~/own"},
		{name: "another temporary folder", config: "~/tmp/a/s.conf", pidfile: "~/tmp/s.pid", want: "~/lib~/tmp/s.state"},
		{name: "the name is in use", config: "~/etc/s.conf", pidfile: "~/tmp/used.pid", want: "~/lib~/tmp/used.state-2"},
		{name: "the first place is temporary", config: "~/etc/s.conf", pidfile: "~/tmp/s.pid", parents: "~/tmp/lib ~/home",
			want: "~/home~/tmp/s.state"},
		{name: "no place can be created", config: "~/etc/s.conf", pidfile: "~/tmp/s.pid", parents: "~/file", want: "error"},
		{name: "nothing lasts", config: "~/tmp/a/s.conf", pidfile: "~/tmp/s.pid", parents: "~/tmp/lib"},
	} {
		t.Run(test.name, func(t *testing.T) {
			expand := strings.NewReplacer("~", root).Replace
			host := storage{
				temporary:  []string{root + "/tmp", "/dev"},
				isInMemory: func(path string) bool { return path == root+"/memory" },
				ownTemp:    expand(cmp.Or(test.ownTemp, "~/tmp")),
				parents:    strings.Fields(expand(cmp.Or(test.parents, "~/lib"))),
			}
			options := config.Supervisord{Pidfile: expand(test.pidfile), StateDir: expand(test.given)}
			got, err := host.chooseLasting(&config.Config{Path: expand(test.config), Supervisord: options})
			if err != nil {
				got = "error"
			}
			if got != expand(test.want) {
				t.Errorf("got %q (%v), want %q", got, err, expand(test.want))
			}
		})
	}
}
