package leftover

import (
	"os"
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

func TestOnlyPossibleDescendantsCauseScan(t *testing.T) {
	if !canListChildren() {
		t.Skip("the kernel does not list children")
	}
	cmd := exec.CommandContext(t.Context(), "sleep", "1000")
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { cmd.Wait() })
	child, self, _ := Lookup(cmd.Process.Pid)
	for name, tt := range map[string]struct {
		kin       Lineage
		orphan    int
		isExtinct bool
	}{
		"only other programs": {kin: Lineage{Parent: self}, isExtinct: true},
		"an orphan":           {kin: Lineage{Parent: self}, orphan: child.PID},
		"a known descendant":  {kin: Lineage{Parent: self, Seen: []Process{child}}},
		"another subreaper":   {kin: Lineage{Parent: os.Getppid()}},
	} {
		if got := tt.kin.isExtinct(func(pid int) bool { return pid != tt.orphan }); got != tt.isExtinct {
			t.Errorf("%s: isExtinct returns %v", name, got)
		}
	}
}
