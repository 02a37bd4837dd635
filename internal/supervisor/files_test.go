package supervisor

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/supervisor/logfile"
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

func TestAutoLogsAreFoundByTheCleaner(t *testing.T) {
	dir := t.TempDir()
	path, err := newAutoLogPath(dir, "p_00", "stdout", "my.id")
	if err != nil {
		t.Fatal(err)
	}
	access := logfile.Access{UID: -1, GID: -1}
	if err := createAutoLog(path, access); err != nil {
		t.Fatal(err)
	}
	if !regexp.MustCompile(`^p_00-stdout---my\.id-\w+\.log$`).MatchString(filepath.Base(path)) {
		t.Errorf("name %s", filepath.Base(path))
	}
	keep := []string{"---my.id-abc.log", "p-stdout---myxid-abc.log", "p-stdout---other-abc.log", "p.log"}
	for _, name := range append([]string{"p_00-stderr---my.id-abc.log.1"}, keep...) {
		if err := os.WriteFile(filepath.Join(dir, name), nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if errs := ClearChildLogs(dir, "my.id"); errs != nil {
		t.Fatal(errs)
	}
	var left []string
	entries, _ := os.ReadDir(dir)
	for _, e := range entries {
		left = append(left, e.Name())
	}
	if !slices.Equal(left, keep) {
		t.Errorf("left %v, want %v", left, keep)
	}
	if err := createAutoLog(filepath.Join(dir, "none", "p.log"), access); err == nil {
		t.Error("created a log without its folder")
	}
}

// TestLogsOfOthers checks the cleanup of AUTO logs that belong to another user. By default, the daemons of all
// users share one log directory and naming scheme.
func TestLogsOfOthers(t *testing.T) {
	path := filepath.Join(t.TempDir(), "p-stdout---supervisor-x.log")
	if err := os.WriteFile(path, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Chown(path, 1, 1); err != nil {
		t.Skip("needs root")
	}
	if errs := ClearChildLogs(filepath.Dir(path), "supervisor"); errs != nil {
		t.Error(errs)
	}
	if _, err := os.Stat(path); err != nil {
		t.Error(err)
	}
	if errs := ClearChildLogs(filepath.Dir(path), "supervisor", 1); errs != nil {
		t.Error(errs)
	}
	if _, err := os.Stat(path); err == nil {
		t.Error("a log stays that log_owner had given away")
	}
}

func TestClearChildLogsTellsWhatFailed(t *testing.T) {
	dir := t.TempDir()
	if errs := ClearChildLogs(filepath.Join(dir, "none"), "id"); len(errs) != 1 {
		t.Errorf("missing folder: %v", errs)
	}
	// A folder that is not empty cannot be removed.
	if err := os.MkdirAll(filepath.Join(dir, "p-stdout---id-x.log", "full"), 0o700); err != nil {
		t.Fatal(err)
	}
	if errs := ClearChildLogs(dir, "id"); len(errs) != 1 {
		t.Errorf("a log that cannot be removed: %v", errs)
	}
}
