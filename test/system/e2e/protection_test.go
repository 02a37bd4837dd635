package e2e

import (
	"crypto/rand"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/supervisor/sandbox"
	"github.com/supvisors/supvisors/internal/testutil/daemontest"
)

// private writes a mark into its /tmp before it starts. It is ready, and stays alive, only while its checks see the mark too.
const private = `[program:web]
private_tmp=true
pre_start=/bin/sh -c "echo once >> /tmp/MARK"
command=/bin/sleep 1000
ready_check=/bin/test -e /tmp/MARK
post_stop=/bin/sh -c "echo stopped with $(cat /tmp/MARK)"
stdout_logfile=@DIR@/web.log
`

// TestPrivateTmp: the files of a run last as long as the run does, whatever becomes of the daemon, and no longer.
func TestPrivateTmp(t *testing.T) {
	t.Parallel()
	if !sandbox.ThisSystem().Mounts {
		t.Skip("needs root that may mount")
	}
	for _, how := range []string{"upgrade", "leftovers=keep", "leftovers=stop", "removed"} {
		t.Run(how, func(t *testing.T) {
			t.Parallel()
			h, mark, daemon := daemontest.NewHost(t), rand.Text(), basics
			if strings.HasPrefix(how, "leftovers") {
				daemon = strings.Replace(basics, "user=root", how, 1)
			}
			marks := func(want int) {
				t.Helper()
				h.Until(fmt.Sprint(want, " runs have files"), func() bool {
					found, _ := filepath.Glob("/tmp/supvisors-private-*/tmp/" + mark)
					return len(found) == want
				})
			}
			h.Write("conf", daemon+strings.ReplaceAll(private, "MARK", mark))
			d := h.Start()
			defer func() { d.Stop() }()
			pid := awaitRunning(h, "web")
			marks(1)
			if how == "upgrade" {
				h.MustCall(nil, "ops.upgrade")
				h.AwaitLog("supervisord upgraded from", 1)
			} else if d.Kill(); how == "removed" {
				h.Write("conf", daemon)
				d = h.Start()
				marks(0)
				return
			} else {
				d = h.Start()
			}
			h.Until("it runs", func() bool { return (awaitRunning(h, "web") == pid) == (how != "leftovers=stop") })
			marks(1)
			h.MustCall(nil, "supervisor.stopProcess", "web")
			marks(0)
			if log := h.Read("web.log"); !strings.HasSuffix(log, "stopped with once\n") {
				t.Errorf("post_stop has said %q", log)
			}
		})
	}
}

// TestRuntimeDirectory: the processes of a program share the folder. It goes with the last of them, and each run of a single one finds it empty.
func TestRuntimeDirectory(t *testing.T) {
	t.Parallel()
	h, name := daemontest.NewHost(t), "supvisors-test-"+rand.Text()
	h.Write("conf", basics+`[program:web]
command=/bin/sh -c "echo x >> $RUNTIME_DIRECTORY/%(process_num)d && echo $RUNTIME_DIRECTORY > @DIR@/where && exec sleep 1000"
process_name=%(process_num)d
numprocs=2
runtime_directory=`+name+"\n")
	d := h.Start()
	awaitRunning(h, "web:0")
	awaitRunning(h, "web:1")
	dir := strings.TrimSpace(h.Read("where"))
	holds := func(want string) {
		t.Helper()
		h.Until(dir+" holds "+want, func() bool {
			zero, _ := os.ReadFile(dir + "/0")
			one, _ := os.ReadFile(dir + "/1")
			return string(zero)+"|"+string(one) == want
		})
	}
	holds("x\n|x\n")
	h.MustCall(nil, "supervisor.stopProcess", "web:0")
	h.MustCall(nil, "supervisor.startProcess", "web:0")
	holds("x\nx\n|x\n")
	h.MustCall(nil, "supervisor.stopProcessGroup", "web")
	h.MustCall(nil, "supervisor.startProcess", "web:0")
	holds("x\n|")
	if d.Stop(); anyExists(dir) {
		t.Error(dir, "outlasts the daemon")
	}
}

// TestProtectedFiles: what the lists allow and forbid beyond plain reads and writes.
func TestProtectedFiles(t *testing.T) {
	t.Parallel()
	if sandbox.ThisSystem().Weakness("writable") != "" || sandbox.ThisSystem().Refusal("writable") != "" {
		t.Skip("needs Landlock of Linux 6.2")
	}
	h := daemontest.NewHost(t)
	makeDir(h, "own/a")
	h.Write("other", "text")
	h.Write("try", "touch own/a/f; ln own/a/f own/g; mknod own/disk b 1 1; truncate -s 0 other; ln other own/link; rm other; ls own > /dev/stdout; cat other")
	h.Write("conf", basics+"[program:p]\ncommand=/bin/sh try\ndirectory=@DIR@\nwritable=@DIR@/own\nstdout_logfile=@DIR@/out\nstartsecs=0\n")
	defer h.Start().Stop()
	awaitFile(h, "out", "a\ng\ntext")
}

// A held socket in a runtime folder is open before the first run and between runs, also after an upgrade in place.
func TestHeldSocketInRuntimeDirectory(t *testing.T) {
	t.Parallel()
	if !sandbox.ThisSystem().Root {
		t.Skip("needs root")
	}
	h, name := daemontest.NewHost(t), "supvisors-test-"+rand.Text()
	socket := "/run/" + name + "/web.sock"
	h.Write("conf", basics+"[program:web]\ncommand=/bin/sh -c 'touch $RUNTIME_DIRECTORY/pid && exec sleep 1000'\n"+
		"autostart=false\nruntime_directory="+name+"\nsockets=unix://"+socket+"\n")
	d := h.Start()
	wantOpen := func(when string) {
		t.Helper()
		conn, err := net.Dial("unix", socket)
		if err != nil {
			t.Fatalf("%s: %v", when, err)
		}
		conn.Close()
	}
	wantOpen("before the first run")
	h.MustCall(nil, "supervisor.startProcess", "web")
	h.MustCall(nil, "ops.upgrade")
	h.AwaitLog("supervisord upgraded from", 1)
	h.MustCall(nil, "supervisor.stopProcess", "web")
	h.Until("the files of the run are gone", func() bool { return !anyExists("/run/" + name + "/pid") })
	wantOpen("after the run")
	d.Stop()
	if anyExists("/run/" + name) {
		t.Error("the runtime folder outlasts the daemon")
	}
}

// The daemon opens a held socket in the host's /tmp, so its check must not look in the private one.
func TestCheckOfHeldSocketWithPrivateTmp(t *testing.T) {
	t.Parallel()
	if !sandbox.ThisSystem().Mounts {
		t.Skip("needs root that may mount")
	}
	h, url := daemontest.NewHost(t), "unix:///tmp/supvisors-test-"+rand.Text()
	h.Write("conf", basics+"[program:web]\ncommand=/bin/sleep 1000\nprivate_tmp=true\n"+
		"sockets="+url+"\nready_check="+url+"\n")
	defer h.Start().Stop()
	awaitRunning(h, "web")
}
