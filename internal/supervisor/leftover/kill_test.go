package leftover

import (
	"os/exec"
	"slices"
	"testing"

	"golang.org/x/sys/unix"
)

func TestKillTreesKillsOnlyTheSelectedTree(t *testing.T) {
	bystander, _ := heir{}.start(t)
	cmd := exec.CommandContext(t.Context(), "/bin/sh", "-c", "sleep 1000 & wait")
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { cmd.Wait() })
	root, _, _ := Lookup(cmd.Process.Pid)
	var descendants []Process
	await(t, "the child of the shell", func() bool {
		descendants = DescendantsOf(root.PID)
		return len(descendants) > 0
	})
	child := descendants[0]
	t.Cleanup(func() { child.Signal(unix.SIGKILL) })

	KillTrees(func(p Process, _ int) bool { return p == root })
	await(t, "the end of the tree", func() bool {
		return !Alive(root.PID, root.Started) && !Alive(child.PID, child.Started)
	})
	if !slices.Contains(All(), bystander.PID) || Stopped(bystander.PID) {
		t.Error("a process outside the tree is stopped or not listed, want it to run on")
	}
}
