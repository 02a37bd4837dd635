package leftover

import (
	"os"
	"os/exec"
	"slices"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

func TestProcessLivesUntilItsLastThreadExits(t *testing.T) {
	if exec.Command("python3", "-c", "import ctypes").Run() != nil {
		t.Skip("needs python3 with ctypes")
	}
	cmd := exec.Command("python3", "-c", "import ctypes, threading, time\n"+
		"threading.Thread(target=time.sleep, args=[600]).start()\n"+
		"ctypes.CDLL(None).pthread_exit(None)")
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		cmd.Process.Kill()
		cmd.Wait()
	})
	await := func(what string, isDone func() bool) {
		ticks, deadline := time.Tick(10*time.Millisecond), time.After(time.Minute)
		for !isDone() {
			select {
			case <-ticks:
			case <-deadline:
				t.Fatal("timed out waiting for " + what)
			}
		}
	}
	await("the exit of the main thread", func() bool {
		s, _ := readStat(cmd.Process.Pid)
		return s.HasMainThreadExited
	})
	p, _, isAlive := Lookup(cmd.Process.Pid)
	if !isAlive || !Alive(p.PID, p.Started) || !slices.Contains(DescendantsOf(os.Getpid()), p) {
		t.Fatal("a process with a running thread counts as exited")
	}
	p.Signal(unix.SIGKILL)
	await("the exit of the process", func() bool { return !Alive(p.PID, p.Started) })
}
