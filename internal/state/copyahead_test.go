package state

import (
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"syscall"
	"testing"
)

func TestCopyAhead(t *testing.T) {
	for name, test := range map[string]struct {
		// between changes the former directory before the daemon starts.
		between func(former string) error
		want    string
	}{
		"a reboot empties the former directory": {between: os.RemoveAll, want: "first"},
		"the daemon writes again": {want: "second", between: func(former string) error {
			return os.WriteFile(filepath.Join(former, "sets/a"), []byte("second"), 0o600)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			former := filepath.Join(t.TempDir(), "former")
			layout(t, former, map[string]string{"ca.key": "key", "sets/a": "first"})
			cfg := FolderConfig{
				Dir:        filepath.Join(t.TempDir(), "lib/state"),
				FormerDirs: []string{former},
				Logger:     slog.New(slog.DiscardHandler),
			}
			for range 2 {
				if err := cfg.CopyAhead(-1, -1); err != nil {
					t.Fatal(err)
				}
			}
			if err := test.between(former); err != nil {
				t.Fatal(err)
			}
			folder := NewFolder(cfg)
			defer folder.Close()
			folder.Started()
			want := map[string]string{"ca.key": "key", "sets/a": test.want}
			if got := contentsOf(t, cfg.Dir); !maps.Equal(got, want) {
				t.Errorf("got %q, want %q", got, want)
			}
		})
	}
}

func TestCopyAheadWithoutFormerStateCreatesNothing(t *testing.T) {
	cfg := FolderConfig{Dir: filepath.Join(t.TempDir(), "state")}
	if err := cfg.CopyAhead(-1, -1); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Lstat(cfg.Dir); err == nil {
		t.Error("the directory was created")
	}
}

func TestCopyAheadBelongsToTheDaemon(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("needs root")
	}
	const owner = 4321
	cfg := FolderConfig{Dir: filepath.Join(t.TempDir(), "state"), FormerDirs: []string{t.TempDir()}}
	layout(t, cfg.FormerDirs[0], map[string]string{"sets/a": "text"})
	if err := cfg.CopyAhead(owner, owner); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"", migrationMarker, "sets", "sets/a"} {
		var stat syscall.Stat_t
		if err := syscall.Lstat(filepath.Join(cfg.Dir, name), &stat); err != nil || stat.Uid != owner {
			t.Errorf("%q belongs to %d (%v), want %d", name, stat.Uid, err, owner)
		}
	}
}
