package gitrepo

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/apps/archive"
)

// newRepository creates a repository with one commit, and then runs a script in it.
func newRepository(t *testing.T, script string) string {
	t.Helper()
	if _, err := exec.LookPath("git"); err != nil {
		t.Skip("needs git: sudo apt-get install git")
	}
	t.Setenv("GIT_CONFIG_GLOBAL", os.DevNull)
	t.Setenv("GIT_CONFIG_NOSYSTEM", "1")
	cmd := exec.Command("sh", "-ec", `git init; mkdir web dist; touch web/a dist/a; echo dist >.gitignore; git add .
		git -c user.name=Ann -c user.email=ann@example.test commit -m First -m Body; `+script)
	cmd.Dir = t.TempDir()
	cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "GIT_CONFIG_NOSYSTEM=1"}
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return cmd.Dir
}

func TestReadHead(t *testing.T) {
	t.Setenv("GIT_DIR", "of-a-hook")
	for _, test := range []struct {
		name, script, folder string
		isUnknown, isDirty   bool
	}{
		{name: "clean"},
		{name: "changed", script: "echo 1 >web/a", isDirty: true},
		{name: "untracked", script: "touch b; git config status.showUntrackedFiles no", isDirty: true},
		{name: "change beside the subfolder", script: "touch b", folder: "web"},
		{name: "change in the subfolder", script: "rm web/a", folder: "web", isDirty: true},
		{name: "link", script: "ln -s web link", folder: "link"},
		{name: "worktree", script: "git worktree add --detach other", folder: "other"},
		{name: "ignored folder", folder: "dist", isUnknown: true},
		{name: "no commit", script: "git init new", folder: "new", isUnknown: true},
		{name: "no repository", script: "mv .git moved", isUnknown: true},
	} {
		t.Run(test.name, func(t *testing.T) {
			got, err := ReadHead(t.Context(), filepath.Join(newRepository(t, test.script), test.folder))
			if err != nil || got.IsZero() != test.isUnknown || got.IsDirty != test.isDirty ||
				!test.isUnknown && got.Subject != "First" {
				t.Errorf("got %q, %v; want %+v", got, err, test)
			}
		})
	}
}

func TestGitIsMissing(t *testing.T) {
	folder := newRepository(t, "")
	t.Setenv("PATH", folder)
	if _, err := ReadHead(t.Context(), folder); err == nil || !strings.Contains(err.Error(), "install Git") {
		t.Errorf("got %v, want the advice to install Git", err)
	}
}

func TestRepositoryOfAnotherUser(t *testing.T) {
	folder := newRepository(t, "")
	if os.Geteuid() != 0 || os.Chown(folder, 12345, -1) != nil {
		t.Skip("needs root")
	}
	if _, err := ReadHead(t.Context(), folder); err == nil || !strings.Contains(err.Error(), "safe.directory") {
		t.Errorf("got %v, want Git's refusal with its remedy", err)
	}
}

func TestGitHangs(t *testing.T) {
	folder := newRepository(t, "rm .git/index; mkfifo .git/index")
	ctx, cancel := context.WithTimeout(t.Context(), 200*time.Millisecond)
	defer cancel()
	if got, err := ReadHead(ctx, folder); !got.IsZero() || !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("got %q, %v; want a timeout", got, err)
	}
}

func TestCommitOfArchive(t *testing.T) {
	folder := newRepository(t, "for x in tar tgz zip; do git archive -o a.$x HEAD; done; git archive -o tree.tar HEAD:web")
	for name, want := range map[string]string{"a.tar": "First", "a.tgz": "First", "a.zip": "First", "tree.tar": ""} {
		file, err := os.Open(filepath.Join(folder, name))
		if err != nil {
			t.Fatal(err)
		}
		commit := archive.ReadCommit(t.Context(), file)
		file.Close()
		if got := AddSubject(t.Context(), folder, commit); got.Subject != want {
			t.Errorf("%s has the commit %q, want the subject %q", name, got, want)
		}
		if got := AddSubject(t.Context(), t.TempDir(), commit); got != commit {
			t.Errorf("outside the repository, %s has the commit %q, want %q", name, got, commit)
		}
	}
}
