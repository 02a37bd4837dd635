package safepath

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// These are the UIDs of the test users. They need no entry in /etc/passwd.
const ann, bob = 54321, 54322

const secret = "only for root"

func must(t testing.TB, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

// makeTree makes a working directory with the files of root and of ann that the tests link to.
func makeTree(t *testing.T) {
	t.Helper()
	if os.Geteuid() != 0 {
		t.Skip("needs root")
	}
	t.Chdir(t.TempDir())
	must(t, os.Chmod(".", 0o755))
	for _, f := range []struct {
		path string
		mode fs.FileMode
		uid  int
	}{
		{"private/", 0o700, 0}, {"private/file", 0o600, 0}, {"private/open", 0o666, 0},
		{"etc/", 0o755, 0}, {"etc/public", 0o644, 0}, {"etc/shadow", 0o600, 0}, {"etc/anns", 0o600, ann},
		{"tmp/", 0o777 | fs.ModeSticky, 0}, {"tmp/roots", 0o600, 0},
		{"ann/", 0o755, ann}, {"ann/own", 0o600, ann}, {"ann/shared/", 0o750, ann}, {"ann/shared/log", 0o600, 0},
		{"ann/shared/roots/", 0o755, 0},
	} {
		if strings.HasSuffix(f.path, "/") {
			must(t, os.Mkdir(f.path, 0))
		} else {
			must(t, os.WriteFile(f.path, []byte(secret), 0))
		}
		must(t, os.Chown(f.path, f.uid, f.uid), os.Chmod(f.path, f.mode))
	}
}

func plant(t *testing.T, uid int, target, path string) {
	t.Helper()
	must(t, os.Symlink(target, path), os.Lchown(path, uid, uid))
}

func TestSymbolicLinks(t *testing.T) {
	const read, write = os.O_RDONLY, os.O_WRONLY | os.O_CREATE | os.O_TRUNC
	for _, tc := range []struct {
		name         string
		owner        int
		target, rest string // ann/link leads to target, and ann/link+rest is opened
		flag         int
		refused      bool
	}{
		{"link of root", 0, "../private/file", "", write, false},
		{"private file", ann, "../private/file", "", read, true},
		{"truncate a private file", ann, "../private/file", "", write, true},
		{"private directory on the way", ann, "../private", "/file", write, true},
		{"open file in a private directory", ann, "../private/open", "", read, true},
		{"missing directory in a private one", ann, "../private/no/file", "", read, true},
		{"new file in a directory of root", ann, "../etc/new", "", write, true},
		{"new file in a sticky directory", ann, "../tmp/new", "", write, true},
		{"file of root in a sticky directory", ann, "../tmp/roots", "", read, true},
		{"read a public file", ann, "../etc/public", "", read, false},
		{"write a public file", ann, "../etc/public", "", write, true},
		{"own file among those of root", ann, "../etc/anns", "", write, false},
		{"file of root in an own directory", ann, "shared", "/log", write, false},
		{"new file in an own directory", ann, "shared", "/new", write, false},
		{"directory of root below an own one", ann, "shared", "/roots/new", write, false},
		{"the link itself names a directory of root", ann, "shared/roots", "/new", write, true},
		{"out of an own directory again", ann, "shared", "/../../etc/shadow", read, true},
		{"directory of a third user", bob, "shared", "/log", read, true},
		{"on through a link of root", ann, "../etc/alias", "", read, true},
		{"/proc", ann, "/proc/self/maps", "", read, true},
		{"through /proc", ann, "/proc/self/cwd/etc/shadow", "", read, true},
		{"/dev/null", ann, "/dev/null", "", write, false},
		{"another device", ann, "/dev/zero", "", read, true},
	} {
		t.Run(tc.name, func(t *testing.T) {
			makeTree(t)
			plant(t, 0, "shadow", "etc/alias")
			plant(t, tc.owner, tc.target, "ann/link")
			path := "ann/link" + tc.rest
			before, _ := os.Stat(path)
			file, err := OpenFile(path, tc.flag, 0o600)
			if err == nil {
				file.Close()
			}
			refused := AsRefused(err)
			if (refused != nil) != tc.refused || err != nil && refused == nil {
				t.Fatalf("got error %v, want refused = %v", err, tc.refused)
			}
			if got := Check(path, accessOf(tc.flag)); (got != nil) != tc.refused {
				t.Errorf("Check = %v, want refused = %v", got, tc.refused)
			}
			if refused == nil {
				return
			}
			if refused.Link != "ann/link" {
				t.Errorf("got link %q, want ann/link", refused.Link)
			}
			after, _ := os.Stat(path)
			if (before == nil) != (after == nil) || before != nil && before.Size() != after.Size() {
				t.Errorf("the target was changed: got %v, want %v", after, before)
			}
		})
	}
}

func TestHardLinks(t *testing.T) {
	for _, tc := range []struct {
		name, file, link string
		flag             int
		refused          bool
	}{
		{"private file", "private/file", "ann/link", os.O_RDONLY, true},
		{"private file in a sticky directory", "private/file", "tmp/link", os.O_RDONLY, true},
		{"read a public file", "etc/public", "ann/link", os.O_RDONLY, false},
		{"write a public file", "etc/public", "ann/link", os.O_WRONLY, true},
		{"own file", "ann/own", "ann/link", os.O_WRONLY, false},
		{"directory of root", "private/file", "etc/link", os.O_WRONLY, false},
		{"symbolic link of root", "etc/alias", "ann/link", os.O_RDONLY, true},
	} {
		t.Run(tc.name, func(t *testing.T) {
			makeTree(t)
			plant(t, 0, "../etc/shadow", "etc/alias")
			must(t, os.Link(tc.file, tc.link))
			file, err := OpenFile(tc.link, tc.flag, 0)
			if err == nil {
				file.Close()
			}
			if refused := AsRefused(err); (refused != nil) != tc.refused || err != nil && refused == nil {
				t.Errorf("got error %v, want refused = %v", err, tc.refused)
			}
		})
	}
}

func TestChangesThroughLinks(t *testing.T) {
	for name, change := range map[string]func(dir string) error{
		"Remove":      func(dir string) error { return Remove(dir + "/log") },
		"Rename from": func(dir string) error { return Rename(dir+"/log", "ann/moved") },
		"Rename to":   func(dir string) error { return Rename("ann/own", dir+"/moved") },
		"Link":        func(dir string) error { return Link(dir+"/log", dir+"/second") },
		"MkdirAll":    func(dir string) error { return MkdirAll(dir+"/a/b", 0o755) },
		"Touch":       func(dir string) error { return Touch(dir+"/log", time.Unix(1, 0)) },
		"ChownSocket": func(dir string) error { return ChownSocket(dir+"/socket", ann, ann) },
		"ChmodSocket": func(dir string) error { return ChmodSocket(dir+"/socket", 0o666) },
		"OpenRoot": func(dir string) error {
			root, err := OpenRoot(dir)
			if err != nil {
				return err
			}
			return root.Close()
		},
	} {
		t.Run(name, func(t *testing.T) {
			makeTree(t)
			must(t, os.WriteFile("etc/log", nil, 0o644), makeSocket("etc/socket"), makeSocket("ann/shared/socket"))
			plant(t, ann, "../etc", "ann/planted")
			plant(t, ann, "shared", "ann/usual")
			if err := change("ann/planted"); AsRefused(err) == nil {
				t.Errorf("in a directory of root: got %v, want a refusal", err)
			}
			if err := change("ann/usual"); err != nil {
				t.Errorf("in a directory of the link's owner: got %v, want no error", err)
			}
		})
	}
}

func makeSocket(path string) error {
	l, err := net.ListenUnix("unix", &net.UnixAddr{Name: path})
	if err != nil {
		return err
	}
	l.SetUnlinkOnClose(false)
	return errors.Join(l.Close(), os.Chmod(path, 0o700))
}

func TestSocketWasReplaced(t *testing.T) {
	t.Chdir(t.TempDir())
	must(t, makeSocket("a"), os.Symlink("a", "symbolic"), makeSocket("b"), os.Link("b", "hard"))
	must(t, os.WriteFile("file", nil, 0o600))
	for _, name := range []string{"symbolic", "hard", "file"} {
		if err := ChmodSocket(name, 0o666); err == nil {
			t.Errorf("ChmodSocket(%s): got no error, want one", name)
		}
	}
}

// A user who keeps swapping a directory with a link can never make OpenFile open a private file of root.
func TestSwappedWhileOpening(t *testing.T) {
	for _, tc := range []struct{ name, swapped, target string }{
		{"directory", "ann/dir", "../private"},
		{"file", "ann/dir/file", "../../private/file"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			makeTree(t)
			must(t, os.Mkdir("ann/dir", 0o755), os.WriteFile("ann/dir/file", nil, 0o644))
			plant(t, ann, tc.target, tc.swapped+".link")
			done := make(chan struct{})
			var swapper sync.WaitGroup
			defer swapper.Wait()
			defer close(done)
			swapper.Go(func() {
				for {
					select {
					case <-done:
						return
					default:
						_ = unix.Renameat2(unix.AT_FDCWD, tc.swapped, unix.AT_FDCWD, tc.swapped+".link",
							unix.RENAME_EXCHANGE)
					}
				}
			})
			for range 3000 {
				file, _, err := OpenRegular("ann/dir/file")
				if err != nil {
					continue
				}
				text, _ := io.ReadAll(file)
				file.Close()
				if len(text) > 0 {
					t.Fatalf("got %q, want the empty file or an error", text)
				}
			}
		})
	}
}

// Without links of other users, a path resolves exactly as in the kernel.
func TestAgreesWithKernel(t *testing.T) {
	dir := t.TempDir()
	t.Chdir(dir)
	r, w, err := os.Pipe()
	must(t, err, os.MkdirAll("a/b", 0o755), os.WriteFile("a/file", nil, 0o644))
	defer r.Close()
	defer w.Close()
	must(t, os.Symlink("a/b", "down"), os.Symlink(dir+"/a/", "absolute"), os.Symlink("loop", "loop"),
		os.Symlink("missing", "dangling"), os.Symlink("down/../file", "chain"))
	for _, path := range []string{
		"", ".", "..", "/", "//", "a/", "a//b/.", "a/file", "a/file/", "a/file/x", "missing", "missing/x",
		"down/../file", "absolute/file", "absolute/", "chain", "chain/", "loop", "loop/x", "dangling",
		dir + "/a/file", "/dev/null", "/proc/self/cwd/a", fmt.Sprint("/proc/self/fd/", w.Fd()),
		fmt.Sprint("/dev/fd/", w.Fd()), strings.Repeat("x", 300),
	} {
		want, wantErr := os.Stat(path)
		got, gotErr := Stat(path)
		if errors.Unwrap(gotErr) != errors.Unwrap(wantErr) || wantErr == nil && !os.SameFile(got, want) {
			t.Errorf("Stat(%q): got %v, %v; want %v, %v", path, got, gotErr, want, wantErr)
		}
	}
}

func TestFIFODoesNotBlock(t *testing.T) {
	path := filepath.Join(t.TempDir(), "fifo")
	must(t, unix.Mkfifo(path, 0o600))
	if _, _, err := OpenRegular(path); !errors.Is(err, ErrNotRegular) {
		t.Errorf("OpenRegular: got %v, want %v", err, ErrNotRegular)
	}
	if _, err := OpenRoot(path); !errors.Is(err, unix.ENOTDIR) {
		t.Errorf("OpenRoot: got %v, want %v", err, unix.ENOTDIR)
	}
}

func BenchmarkOpenFile(b *testing.B) {
	path := filepath.Join(b.TempDir(), "file")
	must(b, os.WriteFile(path, nil, 0o600))
	for name, open := range map[string]func(string, int, fs.FileMode) (*os.File, error){
		"os": os.OpenFile, "safepath": OpenFile,
	} {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				file, err := open(path, os.O_RDONLY, 0)
				must(b, err)
				file.Close()
			}
		})
	}
}
