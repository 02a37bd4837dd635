package fence

import (
	"bufio"
	"io"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/supervisor/leftover"
)

// worker prints its pid and stays.
const worker = `/bin/sh -c 'echo $$; exec sleep 600'`

// startGuarded enters a script that starts a worker. The returned file ends when all its processes have ended.
func startGuarded(t *testing.T, f Folder, script string) (workerPID int, out *os.File) {
	t.Helper()
	cmd := exec.Command("sh", "-c", script+"\nexec sleep 600")
	cmd.Env = append(os.Environ(), "SUPVISORS_FENCING_TOKEN=1", "SUPVISORS_LEASE_FILE="+f.LeaseFile())
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	pipe, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	line, _ := bufio.NewReader(pipe).ReadString('\n')
	workerPID, _ = strconv.Atoi(strings.TrimSpace(line))
	p, _, _ := leftover.Lookup(workerPID)
	t.Cleanup(func() {
		p.Signal(syscall.SIGKILL)
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	})
	if err := (Guard{Folder: f, Token: 1}).Register(cmd.Process.Pid); err != nil {
		t.Fatal(err)
	}
	return workerPID, pipe.(*os.File)
}

func awaitEnd(t *testing.T, out *os.File) {
	t.Helper()
	_ = out.SetReadDeadline(time.Now().Add(20 * time.Second))
	if _, err := io.Copy(io.Discard, out); err != nil {
		t.Errorf("got a surviving process (%v), want none", err)
	}
}

func TestKillEndsDescendants(t *testing.T) {
	for name, script := range map[string]string{
		"own session without variables": "setsid env -i " + worker + " &",
		"orphan in its own session":     "(setsid " + worker + " &)",
		"orphan without variables":      "(env -i " + worker + " &)",
	} {
		t.Run(name, func(t *testing.T) {
			f := leased(t, 1, time.Hour)
			_, out := startGuarded(t, f, script)
			if err := f.Kill(); err != nil {
				t.Fatal(err)
			}
			awaitEnd(t, out)
		})
	}
}

func TestTripwire(t *testing.T) {
	for _, name := range []string{"closed", "tripped", "disarmed"} {
		t.Run(name, func(t *testing.T) {
			f := leased(t, 1, time.Hour)
			pid, out := startGuarded(t, f, "setsid "+worker+" &")
			wire, err := NewTripwire(f)
			if err != nil {
				t.Fatal(err)
			}
			groups := (&groupSearch{folder: f}).next()
			if len(groups) != 2 {
				t.Skip("needs a kernel with CONFIG_PROC_CHILDREN")
			}
			for _, covered := range [][]int{groups[:1], groups} { // The replacement must not trip the first pipe.
				if err := wire.cover(covered); err != nil {
					t.Fatal(err)
				}
			}
			switch name {
			case "closed":
				wire.Close()
				awaitEnd(t, out)
			case "tripped":
				defer wire.Close()
				trip(int(wire.File().Fd()))
				awaitEnd(t, out)
			case "disarmed":
				disarm(int(wire.File().Fd()))
				wire.Close()
				_ = out.SetReadDeadline(time.Now().Add(100 * time.Millisecond))
				_, _ = io.Copy(io.Discard, out)
				for _, pid := range []int{groups[0], pid} {
					if _, _, isAlive := leftover.Lookup(pid); !isAlive {
						t.Errorf("process %d: got killed, want alive", pid)
					}
				}
			}
		})
	}
}
