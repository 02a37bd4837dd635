package e2e

import (
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/testutil/daemontest"
)

// mountDisk mounts a file system of its own in a folder of the host. Frozen, it takes no write until it is thawed.
func mountDisk(h *daemontest.Host, name string) (freeze, thaw func()) {
	h.T.Helper()
	image, folder := h.Path(name+".image"), h.Path(name)
	file, err := os.Create(image)
	if err != nil {
		h.T.Fatal(err)
	}
	defer file.Close()
	if err := file.Truncate(32 << 20); err != nil {
		h.T.Fatal(err)
	}
	if err := os.Mkdir(folder, 0o700); err != nil {
		h.T.Fatal(err)
	}
	run := func(command ...string) error { return exec.Command(command[0], command[1:]...).Run() }
	for _, command := range [][]string{{"mkfs.ext4", "-q", image}, {"mount", "-o", "loop", image, folder}, {"fsfreeze", "-f", folder}, {"fsfreeze", "-u", folder}} {
		if err := run(command...); err != nil {
			_ = run("umount", folder)
			h.T.Skipf("needs root, and a host that lets it mount and freeze a file: %s: %v", command[0], err)
		}
	}
	h.T.Cleanup(func() {
		_ = run("fsfreeze", "-u", folder) // else it was thawed
		if err := run("umount", "-l", folder); err != nil {
			h.T.Error(err)
		}
	})
	change := func(how string) func() {
		return func() {
			if err := run("fsfreeze", how, folder); err != nil {
				h.T.Fatal(err)
			}
		}
	}
	return change("-f"), change("-u")
}

// TestFrozenDisk: while the disk with the state, the log of the daemon and that of a program takes no write, the daemon starts other programs again that have
// ended, answers, and obeys SIGTERM.
func TestFrozenDisk(t *testing.T) {
	t.Parallel()
	h := daemontest.NewHost(t)
	freeze, thaw := mountDisk(h, "disk")
	h.Write("conf", strings.Replace(basics, "logfile=@DIR@/log", "logfile=@DIR@/disk/log\nstate_dir=@DIR@/disk/state", 1)+
		"[program:talker]\ncommand=/bin/sh -c 'while echo x; do sleep 0.1; done'\nstdout_logfile=@DIR@/disk/talker\nstartsecs=0\nstopasgroup=true\n"+
		"[program:victim]\ncommand=@SELF@ play idle\nstartsecs=0\nautorestart=true\n")
	d := h.Start()
	pid := func() int {
		var info struct {
			PID int `xmlrpc:"pid"`
		}
		if err := d.Call(&info, "supervisor.getProcessInfo", "victim"); err != nil {
			t.Fatal(err)
		}
		return info.PID
	}
	d.Until("the program runs", func() bool { return pid() != 0 && h.Read("disk/talker") != "" })
	freeze()
	for range 3 {
		before := pid()
		_ = syscall.Kill(before, syscall.SIGKILL)
		d.Until("the program runs again", func() bool { now := pid(); return now != 0 && now != before })
	}
	if err := d.Call(nil, "ops.upgrade", ""); err == nil || !strings.Contains(err.Error(), "does not respond") {
		t.Errorf("an upgrade that could not go on with the state: %v", err)
	}
	var problems []doctor.Problem
	if err := d.Call(&problems, "ops.doctor"); err != nil {
		t.Fatal(err)
	}
	if !slices.ContainsFunc(problems, func(p doctor.Problem) bool { return p.Name == "talker" && p.Check == doctor.Log }) {
		t.Errorf("doctor does not name the program whose log stands still: %+v", problems)
	}
	last := pid()
	d.Cmd.Process.Signal(syscall.SIGTERM)
	d.Until("SIGTERM has stopped the program", func() bool { return syscall.Kill(last, 0) != nil })
	thaw()
	if code := d.Wait(); code != 0 {
		t.Errorf("exit status %d: %s", code, d.Stderr())
	}
	d.CheckClean()
}
