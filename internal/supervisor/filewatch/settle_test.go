package filewatch

import (
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fsnotify/fsnotify"
)

// inBubble runs test with a fake clock, a manual Watcher, and a task for the patterns in a folder that has the files a
// and b.
func inBubble(t *testing.T, patterns []string, test func(*Watcher, *folder)) {
	synctest.Test(t, func(t *testing.T) {
		w := NewManual(slog.New(slog.DiscardHandler))
		defer w.Close()
		f := &folder{t: t, path: t.TempDir(), told: make(chan string, 100)}
		f.write("a", "1")
		f.write("b", "1")
		f.watch(w, patterns...)
		test(w, f)
	})
}

func (f *folder) watch(w *Watcher, patterns ...string) {
	var paths []string
	for _, pattern := range patterns {
		paths = append(paths, filepath.Join(f.path, pattern))
	}
	if _, err := watchSince(w, nil, paths, func(path string) { f.told <- path }); err != nil {
		f.t.Fatal(err)
	}
}

// wantAfter lets time pass, and checks the names of the files that have been reported since the last call.
func (f *folder) wantAfter(d time.Duration, want string) {
	f.t.Helper()
	time.Sleep(d)
	var got []string
	for len(f.told) > 0 {
		got = append(got, filepath.Base(<-f.told))
	}
	if strings.Join(got, " ") != want {
		f.t.Errorf("after %v, got reports of %q, want %q", d, got, want)
	}
}

func TestReportWaitsForLastWrite(t *testing.T) {
	inBubble(t, []string{"a"}, func(w *Watcher, f *folder) {
		for i := range 20 {
			f.write("a", strings.Repeat("x", i+2))
			w.Changed(filepath.Join(f.path, "a"))
			f.wantAfter(730*time.Millisecond, "")
		}
		// Writes to another file of the folder delay nothing.
		for range 10 {
			w.Changed(filepath.Join(f.path, "b"))
			time.Sleep(150 * time.Millisecond)
		}
		f.wantAfter(0, "a")
		f.wantAfter(time.Minute, "")
	})
}

func TestReportWaitsForOpenFile(t *testing.T) {
	inBubble(t, []string{"a"}, func(w *Watcher, f *folder) {
		path := filepath.Join(f.path, "a")
		beginCopy := func() *os.File {
			file, err := os.OpenFile(path, os.O_WRONLY|os.O_APPEND, 0)
			if err == nil {
				_, err = file.WriteString("the first part")
			}
			if err != nil {
				f.t.Fatal(err)
			}
			w.Changed(path)
			return file
		}
		file := beginCopy()
		f.wantAfter(maxWritePause/2, "")
		file.Close()
		f.wantAfter(2*time.Second, "a")

		defer beginCopy().Close()
		f.wantAfter(maxWritePause+2*time.Second, "a")
	})
}

func TestWhichFilesCount(t *testing.T) {
	for _, c := range []struct{ name, pattern, create, remove, want string }{
		{name: "deleted from a folder", pattern: "*", remove: "a", want: "a"},
		{name: "deleted named file", pattern: "a", remove: "a"},
		{name: "deleted folder", pattern: "*", remove: "."},
		{name: "swap file", pattern: "*", create: ".a.swp"},
		{name: "backup", pattern: "a*", create: "a~"},
		{name: "hidden file", pattern: "*", create: ".env", want: ".env"},
		{name: "named swap file", pattern: "*.swp", create: "a.swp", want: "a.swp"},
	} {
		t.Run(c.name, func(t *testing.T) {
			inBubble(t, []string{c.pattern}, func(w *Watcher, f *folder) {
				if c.create != "" {
					f.write(c.create, "new")
				} else if err := os.RemoveAll(filepath.Join(f.path, c.remove)); err != nil {
					f.t.Fatal(err)
				}
				w.Changed(filepath.Join(f.path, "a"))
				f.wantAfter(time.Minute, c.want)
			})
		})
	}
}

func TestPollsWithoutInotify(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := New(slog.New(slog.DiscardHandler))
		defer w.Close()
		w.newNotifier = func() (*fsnotify.Watcher, error) { return nil, syscall.EMFILE }
		f := &folder{t: t, path: t.TempDir(), told: make(chan string, 10)}
		f.watch(w, "a")
		for _, text := range []string{"1", "22"} {
			f.wantAfter(time.Minute, "")
			f.write("a", text)
			f.wantAfter(3*time.Second, "a")
		}
	})
}
