package supervisor

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"
)

func TestWritePIDFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "d.pid")
	// Each value simulates a pid file that a killed daemon left behind.
	for _, before := range []string{"", "1\n", "12345678901\n", "not a pid at all\n"} {
		if err := errors.Join(os.WriteFile(path, []byte(before), 0o600), WritePIDFile(path)); err != nil {
			t.Fatal(err)
		}
		if got, _ := os.ReadFile(path); string(got) != fmt.Sprintf("%d\n", os.Getpid()) {
			t.Errorf("pid file holds %q", got)
		}
	}
	if err := errors.Join(os.Chtimes(path, time.Time{}, time.Unix(1, 0)), WritePIDFile(path)); err != nil {
		t.Fatal(err)
	}
	if info, err := os.Stat(path); err != nil || !info.ModTime().Equal(time.Unix(1, 0)) {
		t.Errorf("a file with the right pid was written: %v", err)
	}
	if err := WritePIDFile(filepath.Join(path, "below")); err == nil {
		t.Error("a path that cannot be written was accepted")
	}
}
