package gitrepo

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/apps/archive"
	"github.com/supvisors/supvisors/internal/lib/gitignore"
)

func TestListFiles(t *testing.T) {
	// The repository has committed web/a, and ignores dist, which holds dist/a.
	const functions = `commit() { git -C $1 -c user.name=Ann -c user.email=ann@example.test commit -m More; }
		module() { git init $1; touch $1/a $1/b; echo '?' >$1/.gitignore; git -C $1 add -f a; commit $1; }
		`
	t.Setenv("GIT_DIR", "of-a-hook")
	t.Setenv("GIT_LITERAL_PATHSPECS", "1")
	for _, test := range []struct {
		name, script, folder, exclude string
		// want has the uploaded paths besides web and web/a, unless the test has a folder.
		want, byUser, empty string
		fails               bool
	}{
		{name: "committed but ignored", script: "touch dist/b; git add -f dist/a", want: "dist dist/a"},
		{name: "committed but excluded", script: "git add -f dist/a", exclude: "dist"},
		{name: "deleted", script: "git add -f dist/a; rm dist/a"},
		{name: "restored", exclude: "!dist/", want: "dist dist/a"},
		{name: "restored file", script: "touch dist/b", exclude: "!dist/b", want: "dist dist/b"},
		{
			name: "allow list", script: "touch dist/b; git add -f dist/a", exclude: "/* !web !dist",
			want: "dist dist/a dist/b",
		},
		{
			name: "empty folders", script: "mkdir -p e/f/dist log; touch log/a; echo 'log/*' >>.gitignore",
			want: "e e/f log",
		},
		{name: "links", script: "ln -s web link; ln -s dist other; echo other >>.gitignore", want: "link"},
		{name: "folder became a link", script: "mv web w; ln -s w web", folder: ".", want: "w w/a web"},
		{name: "FIFO", script: "mkfifo pipe"},
		{
			name: "odd names", script: "touch 'a\nb' aü.o ö.o ':!x.o' '*.o'; echo '*.o' >>.gitignore; git add -f aü.o",
			want: "a\nb aü.o",
		},
		{name: "subfolder", script: "touch web/b; echo 'web/*' >>.gitignore", folder: "web", want: "a"},
		{name: "ignored folder", script: "touch dist/b; echo b >dist/.gitignore", folder: "dist", want: "a"},
		{
			name: "worktree", script: "git worktree add --detach w; touch w/web/b; echo '?' >>.git/info/exclude",
			folder: "w", want: "web web/a", byUser: "web/b",
		},
		{
			name: "global settings", script: `touch a.pem; printf '*.pem\ndist\n' >.git/.gitignore
				git config core.excludesFile "$PWD/.git/.gitignore"`,
			byUser: "a.pem",
		},
		{name: "nested repository", script: "module m; module dist/m", want: "m m/a"},
		{
			name: "nested submodules", script: "module dist/m; module dist/m/n; git -C dist/m add -f n; git add -f dist/m",
			want: "dist dist/m dist/m/a dist/m/n dist/m/n/a",
		},
		{name: "empty submodule", script: "module m; git add m; rm -rf m; mkdir m", want: "m", empty: "m"},
		{name: "Git fails", script: "git add -f dist/a; echo broken >.git/index", fails: true},
	} {
		t.Run(test.name, func(t *testing.T) {
			folder := filepath.Join(newRepository(t, functions+test.script), test.folder)
			files := ListFiles(t.Context(), folder)
			exclude, err := gitignore.Parse(strings.Fields(test.exclude + " .gitignore"))
			if err != nil || (files.GitErr != nil) != test.fails {
				t.Fatalf("got the errors %v and %v", err, files.GitErr)
			}
			filter := gitignore.NewFilter(folder, exclude, files.Tree)
			var kept, byUser []string
			_, err = archive.ScanFolder(t.Context(), folder, func(name string, isDir bool) bool {
				isExcluded := filter.IsExcluded(name, isDir)
				if !isExcluded {
					kept = append(kept, name)
				} else if files.Listing.IsIgnoredByUser(name) {
					byUser = append(byUser, name)
				}
				return isExcluded
			})
			want := test.want
			if test.folder == "" {
				want = strings.TrimSpace(want + " web web/a")
			}
			got := []string{strings.Join(kept, " "), strings.Join(byUser, " "), strings.Join(files.EmptySubmodules, " ")}
			if want := []string{want, test.byUser, test.empty}; err != nil || !slices.Equal(got, want) {
				t.Errorf("got %q, %v; want %q", got, err, want)
			}
		})
	}
}

func TestListFilesWithoutGit(t *testing.T) {
	folder := newRepository(t, "")
	t.Setenv("PATH", os.DevNull)
	files := ListFiles(t.Context(), folder)
	if got := files.FindIgnored("dist/a", false); got != "dist/" || files.GitErr == nil {
		t.Errorf("got %q and the error %v, want dist/ and an error", got, files.GitErr)
	}
}
