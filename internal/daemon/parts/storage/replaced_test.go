package storage

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

func TestReplacedStates(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "state")
	old := dir + ".before-restore-20200101T000000Z"
	recent := dir + ".before-restore-" + time.Now().UTC().Format("20060102T150405Z")
	for _, path := range []string{old, recent} {
		if err := os.Mkdir(path, 0o700); err != nil {
			t.Fatal(err)
		}
	}
	check := replacedStates(dir)
	if got := check(); len(got) != 1 || !strings.Contains(got[0].Problem, old) {
		t.Errorf("got %v, want one warning about %s", got, old)
	}
	os.Remove(old)
	if got := check(); len(got) != 0 {
		t.Errorf("got %v after the removal, want nothing", got)
	}
}
