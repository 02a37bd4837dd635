package logfile

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
)

// TestRedirectedStdout checks that the daemon and a program can both write to a stdout that ">" has redirected.
func TestRedirectedStdout(t *testing.T) {
	stdout, err := os.Create(filepath.Join(t.TempDir(), "out"))
	if err != nil {
		t.Fatal(err)
	}
	defer stdout.Close()
	w, err := New(fmt.Sprintf("/dev/fd/%d", stdout.Fd()), 0, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer w.Close()
	fmt.Fprintln(w, "program")
	fmt.Fprintln(stdout, "daemon")
	if got, err := os.ReadFile(stdout.Name()); string(got) != "program\ndaemon\n" {
		t.Errorf("the file has %q (%v), want both lines", got, err)
	}
}
