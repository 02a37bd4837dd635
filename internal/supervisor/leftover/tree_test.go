package leftover

import (
	"os/exec"
	"syscall"
	"testing"
)

// TestNamedAmidExec reads the environment of a process that calls exec in a loop.
func TestNamedAmidExec(t *testing.T) {
	cmd := exec.Command("/bin/sh", "-c", `exec /bin/sh -c "$0" "$0"`, `exec /bin/sh -c "$0" "$0"`)
	cmd.Env = []string{"SUPERVISOR_PROCESS_NAME=p", "SUPERVISOR_GROUP_NAME=g"}
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		cmd.Process.Kill()
		cmd.Wait()
	})
	kin := Lineage{Group: "g", Name: "p"}
	for range 2000 {
		if !kin.matchesEnvironment(cmd.Process.Pid) {
			t.Fatal("a process is not known in the middle of an exec")
		}
	}
}
