package gitrepo

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"fmt"
	"io"
	"os"
	"path"
	"path/filepath"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/apps/archive"
)

// describePacked packs a folder as deploy does, and describes the entry with the base name f, or the refusal.
func describePacked(t *testing.T, dir string) string {
	t.Helper()
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	conversions, err := ListFiles(t.Context(), dir).FindConversions(t.Context())
	check(err)
	folder, err := archive.ScanFolder(t.Context(), dir, nil)
	check(err)
	if err := folder.UndoConversions(conversions); err != nil {
		return "refused"
	}
	var packed bytes.Buffer
	check(folder.Pack(&packed))
	plain, err := gzip.NewReader(&packed)
	check(err)
	for entries := tar.NewReader(plain); ; {
		header, err := entries.Next()
		check(err)
		content, err := io.ReadAll(entries)
		check(err)
		switch {
		case path.Base(header.Name) != "f":
		case header.Typeflag == tar.TypeSymlink:
			return "-> " + header.Linkname
		default:
			return strings.TrimPrefix(fmt.Sprintf("%o %s", header.Mode, content), "644 ")
		}
	}
}

func TestConversions(t *testing.T) {
	// The function windows adds the file f, and checks it out again with the settings of Git for Windows.
	const functions = `umask 022; put() { printf "$1" >f; }; attr() { echo "f $*" >.gitattributes; }
		windows() {
			git add f; printf '[core]\nautocrlf\nsymlinks=no\nfileMode=false\n' >>"$(git rev-parse --git-path config)"
			rm f; git checkout f
		}
		`
	for _, test := range []struct{ name, script, folder, want string }{
		{name: "text", script: `put 'a\n'; windows`, want: "a\n"},
		{name: "edit with mixed line ends", script: `put 'a\n'; windows; echo b >>f`, want: "a\nb\n"},
		{name: "untracked", script: `git config core.autocrlf true; put 'a\r\n'`, want: "a\n"},
		{name: "ignored", script: `git config core.autocrlf true; cd dist; put 'a\r\n'`, want: "a\r\n"},
		{name: "committed CRLF", script: `put 'a\r\n'; windows`, want: "a\r\n"},
		{name: "committed mixed line ends", script: `put 'a\r\nb\n'; windows`, want: "a\r\nb\n"},
		{name: "binary", script: `put 'a\n'; windows; put '\0\r\n'`, want: "\x00\r\n"},
		{name: "eol=crlf", script: `attr eol=crlf; put 'a\n'; windows`, want: "a\r\n"},
		{name: "eol=lf", script: `put 'a\n'; windows; attr eol=lf`, want: "a\n"},
		{name: "-text", script: `put 'a\n'; windows; attr -text`, want: "a\r\n"},
		{name: "core.eol", script: `git config core.eol crlf; attr text=auto; put 'a\r\n'`, want: "a\n"},
		{name: "core.eol without text", script: `git config core.eol crlf; put 'a\r\n'`, want: "a\r\n"},
		{name: "subfolder", script: `cd web; put 'a\n'; windows`, folder: "web", want: "a\n"},
		{name: "nested repository", script: `git init m; cd m; put 'a\n'; windows`, want: "a\n"},
		{name: "link", script: `ln -s built f; windows`, want: "-> built"},
		{name: "edited link", script: `ln -s built f; windows; put 'web/a\r\n'`, want: "-> web/a"},
		{name: "link replaced by content", script: `ln -s web/a f; windows; put 'a\n'`, want: "a\n"},
		{name: "link that leaves", script: `ln -s ../a f; windows`, want: "refused"},
		{name: "executable", script: `put 'a\n'; chmod +x f; windows; chmod 640 f`, want: "750 a\n"},
		{name: "executable only on disk", script: `put a; windows; chmod +x f`, want: "755 a"},
		{name: "Linux edit", script: `attr text; put a; chmod +x f; git add f; rm f; put 'a\r\n'`, want: "a\r\n"},
		{name: "Linux link replaced", script: `ln -s web f; git add f; rm f; put web`, want: "web"},
	} {
		t.Run(test.name, func(t *testing.T) {
			folder := filepath.Join(newRepository(t, functions+test.script), test.folder)
			if got := describePacked(t, folder); got != test.want {
				t.Errorf("got %q, want %q", got, test.want)
			}
		})
	}
}

func TestNoFilterOrHookRuns(t *testing.T) {
	// The files are newer than the index, so git status compares their content. m is a submodule.
	const setup = `ran=$PWD/.git/ran
		filtered() {
			git config filter.$1.clean "touch '$ran'; tr a-z A-Z"; git config filter.$1.required true
			git config core.autocrlf true; echo "f filter=$1" >.gitattributes; echo a >f; touch -d tomorrow f
			git add .; git -c user.name=Ann -c user.email=ann@example.test commit -m More
			git config core.fsmonitor "touch '$ran'; false"
		}
		git init m; (cd m; filtered inner); filtered outer; rm "$ran"
		`
	for _, change := range []string{"", "echo b >f", "chmod +x f", "echo b >m/f", "touch m/new"} {
		folder := newRepository(t, setup+change)
		describePacked(t, folder)
		if got, err := ReadHead(t.Context(), folder); err != nil || got.IsZero() || got.IsDirty != (change != "") {
			t.Errorf("after %q: got the commit %q and the error %v", change, got, err)
		}
		if _, err := os.Stat(filepath.Join(folder, ".git", "ran")); err == nil {
			t.Errorf("after %q: a filter or a hook has run", change)
		}
	}
}
