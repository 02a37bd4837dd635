package e2e

import (
	"fmt"
	"os"
	"os/user"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/daemontest"
)

// TestDropPrivileges checks that a daemon of root becomes the user of its configuration before it opens anything.
func TestDropPrivileges(t *testing.T) {
	t.Parallel()
	if os.Getuid() != 0 {
		t.Skip("needs root")
	}
	nobody, err := user.Lookup("nobody")
	if err != nil {
		t.Skip("this host has no user nobody to become:", err)
	}
	h := daemontest.NewHost(t)
	uid, _ := strconv.Atoi(nobody.Uid)
	gid, _ := strconv.Atoi(nobody.Gid)
	if err := os.Chown(h.Dir, uid, gid); err != nil {
		t.Fatal(err)
	}
	h.Write("conf", strings.Replace(basics, "user=root", "user=nobody", 1)+"[program:idle]\ncommand=/bin/sleep 1000\n")
	if err := os.Chmod(h.Path("conf"), 0o644); err != nil {
		t.Fatal(err)
	}
	if got := h.Run("-c", h.Path("conf")); got != (daemontest.Result{}) {
		t.Fatalf("%+v", got)
	}
	pid, err := strconv.Atoi(strings.TrimSpace(h.Read("pid")))
	if err != nil {
		t.Fatal(err)
	}
	h.AwaitLog("spawned: 'idle'", 1)
	var info struct {
		PID int `xmlrpc:"pid"`
	}
	if err := h.Call(&info, "supervisor.getProcessInfo", "idle"); err != nil {
		t.Error(err)
	}
	for _, pid := range []int{pid, info.PID} {
		status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
		if err != nil {
			t.Fatal(err)
		}
		has(t, "status", string(status), fmt.Sprintf("\nUid:\t%[1]d\t%[1]d\t%[1]d\t%[1]d\n", uid),
			fmt.Sprintf("\nGid:\t%[1]d\t%[1]d\t%[1]d\t%[1]d\n", gid), fmt.Sprintf("\nGroups:\t%d \n", gid))
	}
	for _, name := range []string{"log", "pid", "sock"} {
		if stat, err := os.Stat(h.Path(name)); err != nil || int(stat.Sys().(*syscall.Stat_t).Uid) != uid {
			t.Errorf("%s: not of nobody, %v", name, err)
		}
	}
	syscall.Kill(pid, syscall.SIGHUP)
	h.AwaitLog("supervisord started with pid", 2)
	syscall.Kill(pid, syscall.SIGTERM)
	h.Until("the daemon has ended", func() bool { return len(h.Processes()) == 0 })
	h.CheckClean()
	has(t, "log", h.Read("log"), fmt.Sprintf("Set uid to user %d succeeded", uid))
}
