package state

import (
	"log/slog"
	"os"
	"strings"
	"testing"
)

func TestFolderInMemoryWarnsOnce(t *testing.T) {
	dir, err := os.MkdirTemp("/dev/shm", "state-")
	if err != nil {
		t.Fatal(err)
	}
	defer os.RemoveAll(dir)
	var log strings.Builder
	folder := NewFolder(FolderConfig{Dir: dir, Logger: slog.New(slog.NewTextHandler(&log, nil))})
	defer folder.Close()
	for range 2 {
		if err := folder.Write("file", []byte("text")); err != nil {
			t.Fatal(err)
		}
	}
	if got := strings.Count(log.String(), "is in memory"); got != 1 {
		t.Errorf("got %d warnings, want 1:\n%s", got, &log)
	}
}
