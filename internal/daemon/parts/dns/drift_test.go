package dns

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestFindDrift(t *testing.T) {
	write := func(text string) func(string) error {
		return func(path string) error { return os.WriteFile(path, []byte(text), 0o600) }
	}
	link := func(path string) error {
		if err := write("text")(path + ".real"); err != nil {
			return err
		}
		return os.Symlink(path+".real", path)
	}
	for _, c := range []struct {
		name   string
		create func(path string) error
		want   string
	}{
		{name: "same", create: write("text")},
		{name: "behind a link", create: link},
		{name: "edited", create: write("next"), want: "was changed"},
		{name: "removed", create: func(string) error { return nil }, want: "was removed"},
		{name: "folder", create: func(path string) error { return os.Mkdir(path, 0o700) }, want: "cannot be read"},
	} {
		t.Run(c.name, func(t *testing.T) {
			path := filepath.Join(t.TempDir(), "target")
			if err := c.create(path); err != nil {
				t.Fatal(err)
			}
			var applied appliedTargets
			applied.record("t", path, []byte("text"))
			got := applied.findDrift()["t"]
			if (got == nil) != (c.want == "") || got != nil && !strings.Contains(got.Error(), c.want) {
				t.Errorf("got %v, want %q", got, c.want)
			}
		})
	}
}
