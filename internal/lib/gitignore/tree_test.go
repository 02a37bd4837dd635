package gitignore

import (
	"io/fs"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func writeFile(t *testing.T, path, text string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
}

// runGit runs Git without the user's configuration. Status 1 is how check-ignore says that nothing is ignored.
func runGit(t *testing.T, dir, input string, args ...string) string {
	t.Helper()
	cmd := exec.Command("git", append([]string{"-c", "core.ignoreCase=false"}, args...)...)
	cmd.Dir = dir
	cmd.Env = []string{"GIT_CONFIG_NOSYSTEM=1", "HOME=" + dir}
	cmd.Stdin = strings.NewReader(input)
	out, err := cmd.Output()
	if err != nil && cmd.ProcessState.ExitCode() != 1 {
		t.Fatalf("git %v: %v", args, err)
	}
	return string(out)
}

func TestTreeAgreesWithGit(t *testing.T) {
	if _, err := exec.LookPath("git"); err != nil {
		t.Skip("needs git: sudo apt-get install git")
	}
	repository := t.TempDir()
	runGit(t, repository, "", "init", "-q")
	app := filepath.Join(repository, "app")
	var names []string
	for _, dir := range []string{"", "a/", "a/b/", "a/b/a/", "b/", "ü/"} {
		for name := range strings.SplitSeq("x|X|x | x|x.py|x.pyc|x.py,cover|.env|#x|!x|é|1|d|]|-|*|x[", "|") {
			names = append(names, dir+name)
			writeFile(t, filepath.Join(app, dir+name), "")
		}
	}
	lines := strings.Split(`x|/x|x/|x  |x\ |x\  | x|x\|#x|\#x|\!x||/|*|*/|/*|**|**/|?|??|é|ü/x|a|a/|/a|b/|a/b|a/*|a/**|`+
		`a/**/|a/**/x|**/b/x|***/b/x|*/x|x**c|app/a|/app/*.py|*.py[cod]|*.py,cover|.env*|[!a-x]|[^x]|[]-]|[\d]|[\]]|`+
		`[[:upper:]]|x[|\*|./x|a//x`, "|")
	random := rand.New(rand.NewPCG(1, 2))
	pick := func(from ...string) string { return from[random.IntN(len(from))] }
	for range 200 {
		files := map[string]string{}
		for _, file := range []string{".git/info/exclude", ".gitignore", "app/.gitignore", "app/a/.gitignore"} {
			text := pick("", "\ufeff")
			for range random.IntN(4) {
				text += pick("", "", "!") + pick(lines...) + pick("\n", "\r\n")
			}
			if file == ".gitignore" {
				text += "!/app\n"
			}
			files[file] = strings.TrimSuffix(text, pick("", "\n"))
			writeFile(t, filepath.Join(repository, file), files[file])
		}
		ignored := strings.Split(runGit(t, app, strings.Join(names, "\x00"), "check-ignore", "-z", "--stdin"), "\x00")
		tree := NewTree(app)
		for _, name := range names {
			if got, want := tree.FindIgnored(name, false) != "", slices.Contains(ignored, name); got != want {
				t.Fatalf("%q is ignored: got %v, but Git says %v, with the files %q", name, got, want, files)
			}
		}
	}
}

func TestTreeIgnoresCase(t *testing.T) {
	folder := t.TempDir()
	writeFile(t, filepath.Join(folder, ".gitignore"), "secrets/\n*.pem\n!public.pem\n")
	for name, want := range map[string]string{"Secrets/a": "Secrets/", "Key.PEM": "Key.PEM", "Public.PEM": "", "m": ""} {
		if got := newTree(folder, true).FindIgnored(name, false); got != want {
			t.Errorf("%s is ignored as %q, want %q", name, got, want)
		}
		if got := newTree(folder, false).FindIgnored(name, false); got != "" {
			t.Errorf("%s is ignored as %q, although letter case counts", name, got)
		}
	}
}

func TestFilter(t *testing.T) {
	// Each entry of files is a path, with an optional content after "=". The filter is for the folder app.
	const built = "app/.gitignore=dist,mods,*.map,.env app/dist/a.map app/dist/js/a app/mods/dist/a app/src/.env"
	for _, test := range []struct{ name, files, exclude, want string }{
		{name: "no repository", files: built + " .gitignore=src", want: "src"},
		{name: "restored folder", files: built, exclude: "!dist/", want: "dist dist/a.map dist/js dist/js/a src"},
		{name: "restored file", files: built, exclude: "!dist/*/a", want: "dist dist/js dist/js/a src"},
		{name: "restored anywhere", files: built, exclude: "!**/*.map", want: "dist dist/a.map src"},
		{name: "excluded again", files: built, exclude: "!dist js/", want: "dist dist/a.map src"},
		{name: "missing file", files: built, exclude: "!dist/js/b", want: "src"},
		{name: "allow list", files: built, exclude: "/* !src", want: "src"},
		{name: "ignored entries", files: "app/out/.gitignore=* app/out/a", exclude: "!out/", want: "out out/a"},
		{name: "ignored app", files: ".git/HEAD .gitignore=* app/a app/b app/.gitignore=b", want: "a"},
		{name: "submodule", files: "app/.gitignore=a app/a app/m/.git=gitdir:gone app/m/a", want: "m m/a"},
		{name: "worktree", files: "app/.git=gitdir:../g/w g/w/commondir=.. g/info/exclude=a app/a app/b", want: "b"},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			for file := range strings.FieldsSeq(test.files) {
				name, text, _ := strings.Cut(file, "=")
				writeFile(t, name, strings.ReplaceAll(text, ",", "\n"))
			}
			exclude, err := Parse(strings.Fields(test.exclude + " .git*"))
			if err != nil {
				t.Fatal(err)
			}
			filter := NewFilter("app", exclude, NewTree("app"))
			var kept []string
			err = fs.WalkDir(os.DirFS("app"), ".", func(name string, e fs.DirEntry, err error) error {
				switch {
				case name == ".":
				case !filter.IsExcluded(name, e.IsDir()):
					kept = append(kept, name)
				case e.IsDir():
					return fs.SkipDir
				}
				return err
			})
			if got := strings.Join(kept, " "); got != test.want || err != nil {
				t.Errorf("got %q, %v; want %q", got, err, test.want)
			}
		})
	}
}

func FuzzParseFile(f *testing.F) {
	f.Add("# caf\xe9\n*.py[cod]\n!a\\  \n/b/***/c\nx[\n", "b/a.pyc")
	f.Fuzz(func(t *testing.T, text, path string) {
		unix, _ := parseFile("", text)
		if strings.ContainsAny(text, "\r\ufeff") {
			return
		}
		windows, _ := parseFile("", "\ufeff"+strings.ReplaceAll(text, "\n", "\r\n"))
		if path := bytesToRunes(path); unix.Match(path, true) != windows.Match(path, true) {
			t.Errorf("a byte order mark and CRLF change whether %q ignores %q", text, path)
		}
	})
}
