package logfile

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

// compressed opens a log with compression, and also returns the Compressor and its log output.
func compressed(t *testing.T, path string, maxBytes int64, backups int) (*Writer, *Compressor, *bytes.Buffer) {
	t.Helper()
	var said bytes.Buffer
	c := NewCompressor(slog.New(slog.NewTextHandler(&said, nil)))
	w := newWriter(t, path, maxBytes, backups)
	w.Compress(c)
	t.Cleanup(c.Close)
	return w, c, &said
}

// names lists the files of a folder.
func names(t *testing.T, folder string) string {
	t.Helper()
	entries, err := os.ReadDir(folder)
	if err != nil {
		t.Fatal(err)
	}
	var all []string
	for _, e := range entries {
		all = append(all, e.Name())
	}
	return strings.Join(all, " ")
}

func lines(t *testing.T, path string) string {
	t.Helper()
	texts, _ := same(t, openHistory(t, path), Span{})
	return strings.Join(texts, " ")
}

func TestCompressor(t *testing.T) {
	folder := t.TempDir()
	path := filepath.Join(folder, "log")
	w, c, said := compressed(t, path, 4, 3)
	var all []string
	for i := range 9 {
		line := fmt.Sprintf("l%d\n", i)
		write(t, w, line, line)
		all = append(all, line[:2], line[:2])
		if i%3 == 0 {
			c.work.Wait() // Wait for the compression before the next rotation.
		}
		if got, want := strings.Fields(lines(t, path)), all[max(0, len(all)-6):]; !slices.Equal(got, want) {
			t.Fatalf("line %d: %q, want %q", i, got, want)
		}
	}
	c.work.Wait()
	if got, want := names(t, folder), "log log.1.gz log.2.gz log.3.gz"; got != want || said.Len() > 0 {
		t.Errorf("%s, want %s; %s", got, want, said)
	}
	info, err := os.Stat(path + ".1.gz")
	if log, _ := os.Stat(path); err != nil || info.Mode() != log.Mode() {
		t.Errorf("%v, %v", info.Mode(), err)
	}

	// Without a Compressor, files that were compressed earlier are still rotated.
	w.Close() // Writers of one file share it, so an open w would compress the new backups too.
	plain := newWriter(t, path, 4, 3)
	write(t, plain, "new\n", "newer\n")
	c.work.Wait()
	if got, want := names(t, folder), "log log.1 log.2 log.3.gz"; got != want {
		t.Errorf("%s, want %s", got, want)
	}
	if got, want := lines(t, path), "l8 l8 new newer"; got != want {
		t.Errorf("%s, want %s", got, want)
	}
}

// Whenever the daemon is killed, each line exists exactly once, and the next daemon finishes the compression.
func TestCompressorThatWasKilled(t *testing.T) {
	content := strings.Repeat("some words\n", 20)
	for name, leave := range map[string]func(path string) error{
		"before":   func(string) error { return nil },
		"half":     func(path string) error { return os.WriteFile(path+tempSuffix, []byte("\x1f\x8b\x08"), 0o400) },
		"finished": func(path string) error { return os.Link(path+".1", path+".saved") },
		"renamed": func(path string) error {
			return errors.Join(os.Link(path+".1", path+".saved"), os.Rename(path+".1", path+".2"))
		},
	} {
		t.Run(name, func(t *testing.T) {
			folder := t.TempDir()
			path := filepath.Join(folder, "log")
			for _, p := range []string{path + ".1", path} {
				if err := os.WriteFile(p, []byte(content), 0o600); err != nil {
					t.Fatal(err)
				}
			}
			if err := leave(path); err != nil {
				t.Fatal(err)
			}
			// In this case, both the compressed file and the original exist.
			if _, err := os.Stat(path + ".saved"); err == nil {
				w, c, _ := compressed(t, path, 0, 3)
				c.work.Wait()
				w.Close()
				plain := path + ".1"
				if name == "renamed" {
					plain = path + ".3"
				}
				if err := os.Rename(path+".saved", plain); err != nil {
					t.Fatal(err)
				}
			}
			want := strings.TrimSpace(strings.Repeat("some words ", 40))
			if got := lines(t, path); got != want {
				t.Errorf("before: %d bytes, want %d", len(got), len(want))
			}
			_, c, said := compressed(t, path, 0, 3)
			c.work.Wait()
			if got := lines(t, path); got != want || said.Len() > 0 {
				t.Errorf("after: %d bytes, want %d; %s", len(got), len(want), said)
			}
			if got := names(t, folder); got != "log log.1.gz" && got != "log log.2.gz" {
				t.Errorf("there are %s", got)
			}
		})
	}
}

// Two programs may write to one file, and only one of them rotates it.
func TestCompressorOfASharedLog(t *testing.T) {
	path := filepath.Join(t.TempDir(), "log")
	w, c, _ := compressed(t, path, 8, 3)
	other := newWriter(t, path, 1000, 3)
	other.Compress(c)
	write(t, other, "a\n")
	write(t, w, "b\n", "c\n", "d\n", "e\n")
	c.work.Wait()
	write(t, other, "f\n")
	c.enqueue(path)
	c.work.Wait()
	if got := lines(t, path); got != "a b c d e f" {
		t.Errorf("%s", got)
	}
}

// A .gz file created by another tool is not overwritten.
func TestCompressorBesideOthers(t *testing.T) {
	path := historyOf(t, "new\n", "gz:other\n")
	if err := os.WriteFile(path+".1", []byte("plain\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	_, c, _ := compressed(t, path, 0, 3)
	c.work.Wait()
	if got := lines(t, path); got != "other plain new" {
		t.Errorf("%s", got)
	}
}

// A file that cannot be compressed is kept, and the failure is logged.
func TestCompressorThatFails(t *testing.T) {
	path := filepath.Join(t.TempDir(), "log")
	if err := os.MkdirAll(filepath.Join(path+tempSuffix, "x"), 0o700); err != nil {
		t.Fatal(err)
	}
	w, c, said := compressed(t, path, 4, 3)
	write(t, w, "one\n", "two\n")
	c.work.Wait()
	if got := lines(t, path); got != "one two" || !strings.Contains(said.String(), "file exists") {
		t.Errorf("%s; %s", got, said)
	}
}

// Close does not wait for the compression of a large file to finish.
func TestCompressorThatIsClosed(t *testing.T) {
	path := filepath.Join(t.TempDir(), "log")
	old, err := os.Create(path + ".1")
	if err != nil {
		t.Fatal(err)
	}
	defer old.Close()
	if err := old.Truncate(100 << 30); err != nil {
		t.Skip("this file system has no files with holes:", err)
	}
	_, c, said := compressed(t, path, 0, 3)
	closed := make(chan struct{})
	go func() {
		c.Close()
		close(closed)
	}()
	select {
	case <-closed:
	case <-time.After(time.Minute):
		t.Fatal("it goes on")
	}
	if got := names(t, filepath.Dir(path)); got != "log log.1" || said.Len() > 0 {
		t.Errorf("there are %s; %s", got, said)
	}
}
