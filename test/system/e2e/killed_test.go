package e2e

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/testutil/daemontest"
	"github.com/supvisors/supvisors/internal/testutil/porttest"
)

var kills = flag.Int("kills", 10, "how often TestKilled kills the daemon")

// TestKilled kills a daemon at random moments while programs start, stop and end by themselves. No program may ever run twice, and when the last daemon has
// ended in order nothing is left.
func TestKilled(t *testing.T) {
	t.Parallel()
	h := daemontest.NewHost(t)
	h.Write("conf", basics+`[program:only]
command=@SELF@ play only @DIR@/only_%(process_num)s x
process_name=%(process_num)s
numprocs=6
startsecs=0
[program:short]
command=@SELF@ play short @DIR@/short_%(process_num)s
process_name=%(process_num)s
numprocs=6
startsecs=0
autorestart=true
`)
	for range *kills {
		r := h.StartNoWait()
		moment := time.After(rand.N(time.Second))
		for i, killed := 0, false; !killed; i++ {
			select {
			case <-moment:
				r.Kill()
				killed = true
			case <-time.After(20 * time.Millisecond):
				name := fmt.Sprint("only:", i%6)
				_ = h.Call(nil, "supervisor.stopProcess", name, false) // it may not run, and the daemon may not be up
				_ = h.Call(nil, "supervisor.startProcess", name, false)
			}
		}
	}
	// On a busy machine, all those kills may have come before the first start of a program.
	r := h.Start()
	_ = h.Call(nil, "supervisor.startProcess", "only:0", false)
	awaitRunning(h, "only:0")
	r.Kill()
	r = h.Start()
	for i := range 6 {
		_ = h.Call(nil, "supervisor.startProcess", fmt.Sprint("only:", i), false) // A kill may have followed its stop.
		awaitRunning(h, fmt.Sprint("only:", i))
	}
	r.Stop()
	for i := range 6 {
		for _, name := range []string{"only", "short"} {
			if text := h.Read(fmt.Sprint(name, "_", i)); strings.Contains(text, "twice") || !strings.Contains(text, "start") {
				t.Errorf("%s %d:\n%s", name, i, text)
			}
		}
	}
	has(t, "log", h.Read("log"), "left by a daemon that was killed")
}

// pidInState returns the pid of a process in a state, 0 when it is in another one.
func pidInState(h *daemontest.Host, name, state string) int {
	var info struct {
		State string `xmlrpc:"statename"`
		PID   int    `xmlrpc:"pid"`
	}
	if h.Call(&info, "supervisor.getProcessInfo", name) != nil || info.State != state {
		return 0
	}
	return info.PID
}

// awaitRunning waits until a process is RUNNING and returns its pid.
func awaitRunning(h *daemontest.Host, name string) (pid int) {
	h.T.Helper()
	h.Until(name+" runs", func() bool {
		pid = pidInState(h, name, "RUNNING")
		return pid != 0
	})
	return pid
}

// TestKept keeps a program over the death of the daemon, an upgrade in place and another death, also on an old kernel. Then it stops it, and notices its end.
func TestKept(t *testing.T) {
	t.Parallel()
	for _, old := range []bool{false, true} {
		t.Run(fmt.Sprint("old=", old), func(t *testing.T) {
			h := daemontest.NewHost(t)
			h.Write("conf", strings.Replace(basics, "[supervisord]\n", "[supervisord]\nleftovers=keep\n", 1)+
				"[program:only]\ncommand=@SELF@ play only @DIR@/only x\nstartsecs=0\n[program:idle]\ncommand=@SELF@ play idle\nstartsecs=0\n")
			begin := func() *daemontest.Daemon {
				if !old {
					return h.Start()
				}
				r := h.Launch(h.Command(context.Background(), "play", "refused", strconv.Itoa(int(syscall.ENOSYS)), os.Args[0], "-n", "-c", h.Path("conf")))
				r.Until("the daemon is up", func() bool { return r.Read("pid") == fmt.Sprintf("%d\n", r.Cmd.Process.Pid) })
				return r
			}
			r := begin()
			only, idle := awaitRunning(h, "only"), awaitRunning(h, "idle")
			h.Until("it has started", func() bool { return h.Read("only") != "" })
			r.Kill()
			r = begin()
			if !old { // which has no memfd for the state
				if err := h.Call(nil, "ops.upgrade"); err != nil {
					t.Fatal(err)
				}
				h.AwaitLog("supervisord upgraded from", 1)
				r.Kill()
				r = begin()
			}
			if now := awaitRunning(h, "only"); now != only {
				t.Errorf("pid %d was not kept, it is %d", only, now)
			}
			if err := h.Call(nil, "supervisor.stopProcess", "only"); err != nil || h.Read("only") != "start x\nstop x\n" {
				t.Errorf("%v, %q", err, h.Read("only"))
			}
			syscall.Kill(idle, syscall.SIGKILL)
			h.Until("idle is started again", func() bool { return awaitRunning(h, "idle") != idle })
			r.Stop()
		})
	}
}

// TestLeftGroup: with killasgroup a program is its whole process group, also when its leader has ended before the daemon.
func TestLeftGroup(t *testing.T) {
	t.Parallel()
	h := daemontest.NewHost(t)
	h.Write("conf", basics+"[program:orphan]\ncommand=@SELF@ play orphan @DIR@/orphan\nstartsecs=0\nautorestart=false\nkillasgroup=true\nstopwaitsecs=1\n")
	r := h.Start()
	h.Until("it has ended", func() bool { return h.Read("orphan") != "" && strings.Contains(h.Read("log"), "exited: orphan") })
	// The daemon records the exit in the background, so the log can be ahead of the record.
	h.Until("the exit is recorded", func() bool { return strings.Contains(h.Read("pid.state/children"), `"ended":`) })
	first := h.Read("orphan")
	r.Kill()
	r = h.Start()
	h.Until("there is another one", func() bool { return h.Read("orphan") != first })
	if pid, _ := strconv.Atoi(first); slices.Contains(h.Processes(), pid) {
		t.Errorf("%d runs on", pid)
	}
	r.Stop()
}

// TestLeftReceiver: a command of [notify:x] that was left is killed.
func TestLeftReceiver(t *testing.T) {
	t.Parallel()
	h := daemontest.NewHost(t)
	h.Write("conf", basics+"[program:broken]\ncommand=/bin/false\nstartretries=0\n"+
		"[notify:ops]\ngather=0\ncommand=/bin/sh -c 'echo $$ > @DIR@/receiver; exec sleep 1000'\n")
	r := h.Start()
	h.Until("the command runs", func() bool { return h.Read("receiver") != "" })
	pid, err := strconv.Atoi(strings.TrimSpace(h.Read("receiver")))
	if err != nil {
		t.Fatal(err)
	}
	r.Kill()
	h.Write("conf", basics)
	r = h.Start()
	h.AwaitLog(fmt.Sprintf("found command of 'notify:ops' with pid %d, left", pid), 1)
	h.Until("it was killed", func() bool { return !slices.Contains(h.Processes(), pid) })
	r.Stop()
}

// TestLeftSocket: programs that were left have the socket that the next ones need.
func TestLeftSocket(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ leftovers, kind, option string }{
		{"stop", "fcgi-program", "socket"}, {"keep", "fcgi-program", "socket"}, {"stop", "program", "sockets"}, {"keep", "program", "sockets"},
	} {
		t.Run(c.leftovers+" "+c.option, func(t *testing.T) {
			h := daemontest.NewHost(t)
			h.Write("conf", strings.Replace(basics, "[supervisord]\n", "[supervisord]\nleftovers="+c.leftovers+"\n", 1)+
				"["+c.kind+":web]\ncommand=@SELF@ play idle\nstartsecs=0\nnumprocs=2\nprocess_name=%(process_num)s\n"+c.option+"=tcp://127.0.0.1:"+porttest.Free(t, 1)[0]+"\n")
			r := h.Start()
			before := []int{awaitRunning(h, "web:0"), awaitRunning(h, "web:1")}
			r.Kill()
			r = h.Start()
			now := []int{awaitRunning(h, "web:0"), awaitRunning(h, "web:1")}
			if kept := slices.Equal(before, now); kept != (c.leftovers == "keep") {
				t.Errorf("pids %v, then %v", before, now)
			}
			for _, method := range []string{"supervisor.stopProcess", "supervisor.startProcess"} { // the other one goes on
				if err := h.Call(nil, method, "web:0"); err != nil {
					t.Fatal(err)
				}
			}
			for range 2 { // the socket is closed with the last of them, and opened again
				for _, method := range []string{"supervisor.stopProcessGroup", "supervisor.startProcessGroup"} {
					if err := h.Call(nil, method, "web"); err != nil {
						t.Fatal(err)
					}
				}
			}
			awaitRunning(h, "web:1")
			r.Stop()
		})
	}
}

// TestSecondStart: a daemon that is started while another one lives with the same configuration ends, and leaves the logs of that one's programs alone.
func TestSecondStart(t *testing.T) {
	t.Parallel()
	for name, drop := range map[string]string{"both": "", "port": "[unix_http_server]\nfile=@DIR@/sock\n", "socket": "[inet_http_server]\nport=127.0.0.1:@PORT@\n",
		"neither": "[unix_http_server]\nfile=@DIR@/sock\n[inet_http_server]\nport=127.0.0.1:@PORT@\n"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			h := daemontest.NewHost(t)
			h.Write("conf", strings.Replace(basics, drop, "", 1)+"[program:a]\ncommand=/bin/sh -c 'echo hello; exec sleep 1000'\n")
			r := h.Start()
			logs := func() []string {
				list, _ := filepath.Glob(h.Path("a-std*---supervisor-*.log"))
				return list
			}
			before := logs()
			h.Until("it has written", func() bool { return len(before) == 2 && h.Read(filepath.Base(before[1])) == "hello\n" })
			if second := h.Run("-n", "-c", h.Path("conf")); second.Code != 2 || !slices.Equal(logs(), before) {
				t.Errorf("exit status %d, logs %q, then %q", second.Code, before, logs())
			}
			r.Stop()
		})
	}
}

// TestLeftAdded: a group that comes back into the configuration while the rest of it is stopped is added after that.
func TestLeftAdded(t *testing.T) {
	t.Parallel()
	h := daemontest.NewHost(t)
	only := "[program:only]\ncommand=@SELF@ play only @DIR@/only x\nstartsecs=0\n"
	h.Write("conf", basics+idle+only)
	r := h.Start()
	h.Until("it has started", func() bool { return h.Read("only") != "" })
	r.Kill()
	h.Write("conf", basics+idle)
	r = h.Start()
	h.Write("conf", basics+idle+only)
	if err := errors.Join(h.Call(nil, "supervisor.reloadConfig"), h.Call(nil, "supervisor.addProcessGroup", "only")); err != nil {
		t.Fatal(err)
	}
	awaitRunning(h, "only")
	h.Until("it has started again", func() bool { return h.Read("only") == "start x\nstop x\nstart x\n" })
	r.Stop()
}
