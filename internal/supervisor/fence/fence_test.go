package fence

import (
	"io"
	"os"
	"os/exec"
	"strconv"
	"syscall"
	"testing"
	"time"
)

func leased(t *testing.T, token int64, left time.Duration) Folder {
	t.Helper()
	f := Folder(t.TempDir())
	if err := f.Make(); err != nil {
		t.Fatal(err)
	}
	if err := f.Extend(token, Now()+left); err != nil {
		t.Fatal(err)
	}
	return f
}

// family starts a shell with a child in a group of their own. The reader ends when both have.
func family(t *testing.T) (*exec.Cmd, io.Reader) {
	t.Helper()
	cmd := exec.Command("sh", "-c", "sleep 600 & echo; wait")
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	out, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL)
		_ = cmd.Wait()
	})
	if _, err := out.Read(make([]byte, 1)); err != nil {
		t.Fatal(err)
	}
	return cmd, out
}

func TestLeaseFile(t *testing.T) {
	f := leased(t, 1, 0)
	if err := f.Extend(7, 12*time.Second+34*time.Millisecond); err != nil {
		t.Fatal(err)
	}
	text, _ := os.ReadFile(f.LeaseFile())
	if token, until, err := f.Lease(); string(text) != "7 12.034\n" || token != 7 || until != 12034*time.Millisecond ||
		err != nil {
		t.Errorf("%q is read as %d, %v, %v", text, token, until, err)
	}
}

func TestEnterNeedsTheLease(t *testing.T) {
	cmd, _ := family(t)
	for name, g := range map[string]Guard{
		"another token":   {Folder: leased(t, 2, time.Hour), Token: 1},
		"its end is near": {Folder: leased(t, 1, Margin), Token: 1},
	} {
		if g.Register(cmd.Process.Pid) == nil {
			t.Errorf("%s: the process may start", name)
		}
	}
}

func TestWatchdogKillsTheGroup(t *testing.T) {
	f := leased(t, 1, time.Hour)
	cmd, out := family(t)
	if err := (Guard{Folder: f, Token: 1, Group: true}).Register(cmd.Process.Pid); err != nil {
		t.Fatal(err)
	}
	until := Now() + 2*Margin
	if err := f.Extend(1, until); err != nil {
		t.Fatal(err)
	}
	if status := watch(f, -1); status != 0 || Now() < until-Margin-time.Millisecond {
		t.Errorf("the watchdog ends with %d, %v before the lease", status, until-Now())
	}
	_, _ = io.Copy(io.Discard, out) // This blocks while either process is alive.
}

func TestAReusedPIDIsSpared(t *testing.T) {
	f := leased(t, 1, time.Hour)
	cmd, _ := family(t)
	if err := replaceFile(f.path(guardedFolder+"/"+strconv.Itoa(cmd.Process.Pid)),
		[]byte(`{"group":true,"started":1}`)); err != nil {
		t.Fatal(err)
	}
	if err := f.Kill(); err != nil {
		t.Fatal(err)
	}
	_ = cmd.Process.Signal(syscall.SIGTERM)
	if _ = cmd.Wait(); cmd.ProcessState.Sys().(syscall.WaitStatus).Signal() != syscall.SIGTERM {
		t.Errorf("it has ended by %v", cmd.ProcessState)
	}
	if f.Prune(); f.Remove() != nil || watch(f, -1) != 0 {
		t.Error("the folder or its watchdog stays")
	}
}
