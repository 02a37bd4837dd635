package dns

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func found(t *testing.T, path string) *target {
	t.Helper()
	f, err := findTarget(path)
	must(t, err)
	return f
}

func TestTry(t *testing.T) {
	dir := t.TempDir()
	path, link := filepath.Join(dir, "file"), filepath.Join(dir, "link")
	refused := errors.New("refused")
	if err := found(t, path).replaceAndCheck([]byte("bad"), func() error { return refused }); !errors.Is(err,
		refused) ||
		found(t, path).info != nil {
		t.Errorf("a first file that fails its check stays: %v", err)
	}

	must(t, errors.Join(os.WriteFile(path, []byte("old"), 0o600), os.Symlink("file", link)))
	before := found(t, link)
	err := before.replaceAndCheck([]byte("bad"), func() error {
		if text, _ := os.ReadFile(link); string(text) != "bad" {
			t.Errorf("the check reads %q", text)
		}
		return refused
	})
	if after := found(t, link); !errors.Is(err, refused) || string(after.text) != "old" ||
		!os.SameFile(before.info, after.info) {
		t.Errorf("after a failed check: %v, %q", err, after.text)
	}

	must(t, found(t, link).replaceAndCheck([]byte("new"), func() error { return nil }))
	entries, _ := os.ReadDir(dir)
	if after := found(t, path); string(after.text) != "new" || after.info.Mode() != 0o600 || len(entries) != 2 {
		t.Errorf("after a good check: %q, %v, %v", after.text, after.info.Mode(), entries)
	}
}

// If the daemon is killed during a check, its next run restores the file from before the check.
func TestKilledDuringCheck(t *testing.T) {
	path := filepath.Join(t.TempDir(), "file")
	must(t, os.WriteFile(path, []byte("old"), 0o644))
	must(t, found(t, path).replaceAndCheck([]byte("unchecked"), func() error {
		if next := found(t, path); string(next.text) != "old" {
			t.Errorf("it finds %q", next.text)
		}
		return nil
	}))
}

func TestTargetIsNoFile(t *testing.T) {
	if _, err := findTarget(t.TempDir()); err == nil {
		t.Error("a folder is taken for a target")
	}
}
