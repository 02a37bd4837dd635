package child

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/sandbox"
	"github.com/supvisors/supvisors/internal/supervisor/userpath"
)

func TestHomeStaysUnlessProtectForbidsIt(t *testing.T) {
	app := process.App{Name: "shop", Folder: filepath.Join(t.TempDir(), "releases", "1"), UID: -1}
	inherited := t.TempDir()
	for isProtected, want := range map[bool]string{false: inherited, true: userpath.Of(app, -1).Home()} {
		cmd := Command{UID: -1, Env: []string{"HOME=" + inherited}}
		if isProtected {
			cmd.Box = &sandbox.Box{Files: new(sandbox.Files)}
		}
		err := cmd.provideHome(app, isProtected)
		if err != nil || !slices.Equal(cmd.Env, []string{"HOME=" + want}) || !cmd.Box.AllowsLastingWrites(want) {
			t.Errorf("protect=%v: got %q, %v, want a writable %s", isProtected, cmd.Env, err, want)
		}
	}
}

func TestMakeHomeGivesAwayNoOtherFolder(t *testing.T) {
	full := t.TempDir()
	link := filepath.Join(full, "link")
	if err := os.Symlink(t.TempDir(), link); err != nil {
		t.Fatal(err)
	}
	for path, uid := range map[string]int{link: os.Geteuid(), full: os.Geteuid() + 1} {
		if makeHome(path, uid) == nil {
			t.Errorf("makeHome accepts %s", path)
		}
	}
}
