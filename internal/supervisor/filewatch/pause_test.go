package filewatch

import (
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"
)

func TestPause(t *testing.T) {
	for _, c := range []struct {
		name   string
		accept bool
		want   int
	}{
		{name: "reported after the pause", want: 1},
		{name: "taken over", accept: true, want: 0},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := NewManual(slog.New(slog.DiscardHandler))
				defer w.Close()
				f := &folder{t: t, path: t.TempDir(), told: make(chan string, 10)}
				path := filepath.Join(f.path, "a")
				task, err := watchSince(w, nil, []string{path}, func(path string) { f.told <- path })
				if err != nil {
					t.Fatal(err)
				}
				resume := task.Pause()
				f.write("a", "new")
				w.Changed(path)
				time.Sleep(time.Minute)
				if got := len(f.told); got != 0 {
					t.Errorf("got %d reports during the pause, want 0", got)
				}
				if c.accept {
					task.Accept()
				}
				resume()
				time.Sleep(time.Minute)
				if got := len(f.told); got != c.want {
					t.Errorf("got %d reports, want %d", got, c.want)
				}
			})
		})
	}
}

func TestFlush(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := NewManual(slog.New(slog.DiscardHandler))
		defer w.Close()
		f := &folder{t: t, path: t.TempDir(), told: make(chan string, 10)}
		path := filepath.Join(f.path, "a")
		task, err := watchSince(w, nil, []string{path}, func(path string) { f.told <- path })
		if err != nil {
			t.Fatal(err)
		}
		flush := func(when string, want int) {
			task.Flush()
			time.Sleep(time.Millisecond)
			if got := len(f.told); got != want {
				t.Errorf("%s: got %d reports in all, want %d", when, got, want)
			}
		}
		f.write("a", "1")
		flush("before the event", 1)
		f.write("a", "22")
		w.Changed(path)
		flush("after the event", 2)
		flush("without a change", 2)
		resume := task.Pause()
		f.write("a", "333")
		flush("during a pause", 2)
		resume()
		flush("after the pause", 3)
	})
}

func TestInspect(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := NewManual(slog.New(slog.DiscardHandler))
		defer w.Close()
		f := &folder{t: t, path: t.TempDir()}
		in := func(name string) string { return filepath.Join(f.path, name) }
		for _, name := range []string{"same.conf", "removed.conf", "real", "other"} {
			f.write(name, "old")
		}
		if err := os.Symlink("real", in("link.conf")); err != nil {
			t.Fatal(err)
		}
		task, err := watchSince(w, nil, []string{in("*.conf")}, func(string) {})
		if err != nil {
			t.Fatal(err)
		}
		for _, name := range []string{"new.conf", "real", "other"} {
			f.write(name, "longer")
		}
		if err := os.Remove(in("removed.conf")); err != nil {
			t.Fatal(err)
		}
		for _, c := range []struct {
			name, pending string
			hasTime       bool
		}{
			{name: "same.conf", hasTime: true},
			{name: "new.conf", pending: in("new.conf"), hasTime: true},
			{name: "removed.conf", pending: in("removed.conf")},
			{name: "real", pending: in("link.conf"), hasTime: true},
			{name: "other"},
		} {
			got := task.Inspect([]string{in(c.name)})
			if got.Pending != c.pending || got.Modified.IsZero() == c.hasTime {
				t.Errorf("%s: got %+v, want Pending %q and a time: %v", c.name, got, c.pending, c.hasTime)
			}
		}
	})
}
