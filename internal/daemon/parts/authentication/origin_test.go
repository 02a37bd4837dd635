package authentication

import (
	"os"
	"os/exec"
	"testing"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/leftover"
	"github.com/supvisors/supvisors/internal/supervisor/supervisortest"
)

// TestProgramOf checks that a program's descendants count as that program, and other children of the daemon do
// not.
func TestProgramOf(t *testing.T) {
	sup := supervisortest.New(t, "[program:memmon]\ncommand=sh -c 'cat; true'\nstartsecs=0\n", nil)
	sup.Start()
	a := &Part{deps: &Deps{supervisor: sup.Supervisor}}
	pid := sup.Wait("memmon", process.Running).PID
	var below []leftover.Process
	supervisortest.Until(t, "a process below it", func() bool { below = leftover.DescendantsOf(pid); return len(below) > 0 })
	other := exec.Command("cat")
	if _, err := other.StdinPipe(); err != nil {
		t.Fatal(err)
	}
	if err := other.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() { _ = other.Process.Kill() }()
	for pid, want := range map[int]string{
		pid:               "memmon",
		below[0].PID:      "memmon",
		other.Process.Pid: "",
		os.Getpid():       "",
		1:                 "",
		0:                 "",
	} {
		if got := a.programOf(pid); got != want {
			t.Errorf("pid %d is of %q, want %q", pid, got, want)
		}
	}
}
