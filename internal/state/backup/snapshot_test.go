package backup

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestSnapshotHoldsFewDescriptors(t *testing.T) {
	files := map[string]string{}
	for i := range maxOpen + 10 {
		files[fmt.Sprintf("sets/main/1/%d.conf", i)] = "no line end"
		files[fmt.Sprintf("sets/name%d/in-use", i)] = "1\n"
		files[fmt.Sprintf("audit.jsonl.%d", i)] = strings.Repeat("{}\n", maxCopied)
	}
	files["sets/history/1/a.conf"] = "a set may have the name of a log"
	dir := t.TempDir()
	write(t, dir, files)
	before, _ := os.ReadDir("/proc/self/fd")
	s, err := Take(dir, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	if after, _ := os.ReadDir("/proc/self/fd"); len(after)-len(before) > maxOpen {
		t.Errorf("got %d open files, want at most %d", len(after)-len(before), maxOpen)
	}
	var packed bytes.Buffer
	if err := s.Write(&packed, Manifest{}); err != nil {
		t.Fatal(err)
	}
	restored := t.TempDir()
	if _, err := extract(&packed, restored); err != nil {
		t.Fatal(err)
	}
	if got := read(t, restored); !maps.Equal(got, files) {
		t.Errorf("got %d files, want the same %d files as before", len(got), len(files))
	}
}

func TestSnapshotIsConsistentBesideManyApps(t *testing.T) {
	large := strings.Repeat("x", maxCopied+1)
	files := map[string]string{"rollouts.json": large}
	for i := range maxOpen {
		files[fmt.Sprintf("apps/app%d/supvisors.conf", i)] = large
	}
	dir := t.TempDir()
	write(t, dir, files)
	s, err := Take(dir, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	write(t, dir, map[string]string{"next": "a later checkpoint"})
	if err := os.Rename(filepath.Join(dir, "next"), filepath.Join(dir, "rollouts.json")); err != nil {
		t.Fatal(err)
	}
	var packed bytes.Buffer
	if err := s.Write(&packed, Manifest{}); err != nil {
		t.Fatal(err)
	}
	restored := t.TempDir()
	if _, err := extract(&packed, restored); err != nil {
		t.Fatal(err)
	}
	if got := read(t, restored)["rollouts.json"]; got != large {
		t.Errorf("the backup has %.30q, want the content at the time of the snapshot", got)
	}
}

// TestSetRemovedDuringBackup checks that a backup fails rather than holding half of a set.
func TestSetRemovedDuringBackup(t *testing.T) {
	dir := t.TempDir()
	write(t, dir, map[string]string{"sets/main/1/a.conf": "x"})
	s, err := Take(dir, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	os.RemoveAll(filepath.Join(dir, "sets"))
	if err := s.Write(io.Discard, Manifest{}); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("got %v, want %v", err, fs.ErrNotExist)
	}
}

func TestReplaced(t *testing.T) {
	parent := t.TempDir()
	old := []string{"state.before-restore-20200101T000000Z", "state/before-restore-20200101T000000Z"}
	others := []string{"state.before-restore-notes", "other.before-restore-20200101T000000Z"}
	for _, name := range slices.Concat(old, others) {
		write(t, parent, map[string]string{name + "/file": ""})
	}
	var got []string
	for _, state := range Replaced(filepath.Join(parent, "state")) {
		got = append(got, state.Path)
	}
	if want := []string{filepath.Join(parent, old[0]), filepath.Join(parent, old[1])}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
