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

	"github.com/supvisors/supvisors/internal/testutil/porttest"
)

var kills = flag.Int("kills", 10, "how often TestKilled kills the daemon")

// TestKilled kills a daemon at random moments while programs start, stop and end by themselves. No program may ever run twice, and when the last daemon has
// ended in order nothing is left.
func TestKilled(t *testing.T) {
	t.Parallel()
	p := newPlace(t)
	p.write("conf", basics+`[program:only]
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
		r := p.launch(p.command(context.Background(), "-n", "-c", p.path("conf")))
		moment := time.After(rand.N(time.Second))
		for i, killed := 0, false; !killed; i++ {
			select {
			case <-moment:
				r.kill()
				killed = true
			case <-time.After(20 * time.Millisecond):
				name := fmt.Sprint("only:", i%6)
				_ = p.call(nil, "supervisor.stopProcess", name, false) // it may not run, and the daemon may not be up
				_ = p.call(nil, "supervisor.startProcess", name, false)
			}
		}
	}
	r := p.start()
	for i := range 6 {
		p.runs(fmt.Sprint("only:", i))
	}
	r.stop()
	for i := range 6 {
		for _, name := range []string{"only", "short"} {
			if text := p.read(fmt.Sprint(name, "_", i)); strings.Contains(text, "twice") || !strings.Contains(text, "start") {
				t.Errorf("%s %d:\n%s", name, i, text)
			}
		}
	}
	has(t, "log", p.read("log"), "left by a daemon that was killed")
}

// state returns the pid of a process in a state, 0 when it is in another one.
func (p *place) state(name, state string) int {
	var info struct {
		State string `xmlrpc:"statename"`
		PID   int    `xmlrpc:"pid"`
	}
	if p.call(&info, "supervisor.getProcessInfo", name) != nil || info.State != state {
		return 0
	}
	return info.PID
}

// runs waits until a process is RUNNING and returns its pid.
func (p *place) runs(name string) (pid int) {
	p.t.Helper()
	p.until(name+" runs", func() bool {
		pid = p.state(name, "RUNNING")
		return pid != 0
	})
	return pid
}

// kill kills the daemon alone.
func (r *running) kill() {
	r.cmd.Process.Kill()
	r.end()
}

// TestKept keeps a program over the death of the daemon, an upgrade in place and another death, also on an old kernel. Then it stops it, and notices its end.
func TestKept(t *testing.T) {
	t.Parallel()
	for _, old := range []bool{false, true} {
		t.Run(fmt.Sprint("old=", old), func(t *testing.T) {
			p := newPlace(t)
			p.write("conf", strings.Replace(basics, "[supervisord]\n", "[supervisord]\nleftovers=keep\n", 1)+
				"[program:only]\ncommand=@SELF@ play only @DIR@/only x\nstartsecs=0\n[program:idle]\ncommand=@SELF@ play idle\nstartsecs=0\n")
			begin := func() *running {
				if !old {
					return p.start()
				}
				r := p.launch(p.command(context.Background(), "play", "refused", strconv.Itoa(int(syscall.ENOSYS)), os.Args[0], "-n", "-c", p.path("conf")))
				r.until("the daemon is up", func() bool { return r.read("pid") == fmt.Sprintf("%d\n", r.cmd.Process.Pid) })
				return r
			}
			r := begin()
			only, idle := p.runs("only"), p.runs("idle")
			p.until("it has started", func() bool { return p.read("only") != "" })
			r.kill()
			r = begin()
			if !old { // which has no memfd for the state
				if err := p.call(nil, "ops.upgrade"); err != nil {
					t.Fatal(err)
				}
				p.logged("supervisord upgraded from", 1)
				r.kill()
				r = begin()
			}
			if now := p.runs("only"); now != only {
				t.Errorf("pid %d was not kept, it is %d", only, now)
			}
			if err := p.call(nil, "supervisor.stopProcess", "only"); err != nil || p.read("only") != "start x\nstop x\n" {
				t.Errorf("%v, %q", err, p.read("only"))
			}
			syscall.Kill(idle, syscall.SIGKILL)
			p.until("idle is started again", func() bool { return p.runs("idle") != idle })
			r.stop()
		})
	}
}

// TestLeftGroup: with killasgroup a program is its whole process group, also when its leader has ended before the daemon.
func TestLeftGroup(t *testing.T) {
	t.Parallel()
	p := newPlace(t)
	p.write("conf", basics+"[program:orphan]\ncommand=@SELF@ play orphan @DIR@/orphan\nstartsecs=0\nautorestart=false\nkillasgroup=true\nstopwaitsecs=1\n")
	r := p.start()
	p.until("it has ended", func() bool { return p.read("orphan") != "" && strings.Contains(p.read("log"), "exited: orphan") })
	first := p.read("orphan")
	r.kill()
	r = p.start()
	p.until("there is another one", func() bool { return p.read("orphan") != first })
	if pid, _ := strconv.Atoi(first); slices.Contains(p.processes(), pid) {
		t.Errorf("%d runs on", pid)
	}
	r.stop()
}

// TestLeftReceiver: a command of [notify:x] that was left is killed.
func TestLeftReceiver(t *testing.T) {
	t.Parallel()
	p := newPlace(t)
	p.write("conf", basics+"[program:broken]\ncommand=/bin/false\nstartretries=0\n"+
		"[notify:ops]\ngather=0\ncommand=/bin/sh -c 'echo $$ > @DIR@/receiver; exec sleep 1000'\n")
	r := p.start()
	p.until("the command runs", func() bool { return p.read("receiver") != "" })
	pid, err := strconv.Atoi(strings.TrimSpace(p.read("receiver")))
	if err != nil {
		t.Fatal(err)
	}
	r.kill()
	p.write("conf", basics)
	r = p.start()
	p.logged(fmt.Sprintf("found command of 'notify:ops' with pid %d, left", pid), 1)
	p.until("it was killed", func() bool { return !slices.Contains(p.processes(), pid) })
	r.stop()
}

// TestLeftSocket: programs that were left have the socket that the next ones need.
func TestLeftSocket(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ leftovers, kind, option string }{
		{"stop", "fcgi-program", "socket"}, {"keep", "fcgi-program", "socket"}, {"stop", "program", "sockets"}, {"keep", "program", "sockets"},
	} {
		t.Run(c.leftovers+" "+c.option, func(t *testing.T) {
			p := newPlace(t)
			p.write("conf", strings.Replace(basics, "[supervisord]\n", "[supervisord]\nleftovers="+c.leftovers+"\n", 1)+
				"["+c.kind+":web]\ncommand=@SELF@ play idle\nstartsecs=0\nnumprocs=2\nprocess_name=%(process_num)s\n"+c.option+"=tcp://127.0.0.1:"+porttest.Free(t, 1)[0]+"\n")
			r := p.start()
			before := []int{p.runs("web:0"), p.runs("web:1")}
			r.kill()
			r = p.start()
			now := []int{p.runs("web:0"), p.runs("web:1")}
			if kept := slices.Equal(before, now); kept != (c.leftovers == "keep") {
				t.Errorf("pids %v, then %v", before, now)
			}
			for _, method := range []string{"supervisor.stopProcess", "supervisor.startProcess"} { // the other one goes on
				if err := p.call(nil, method, "web:0"); err != nil {
					t.Fatal(err)
				}
			}
			for range 2 { // the socket is closed with the last of them, and opened again
				for _, method := range []string{"supervisor.stopProcessGroup", "supervisor.startProcessGroup"} {
					if err := p.call(nil, method, "web"); err != nil {
						t.Fatal(err)
					}
				}
			}
			p.runs("web:1")
			r.stop()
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
			p := newPlace(t)
			p.write("conf", strings.Replace(basics, drop, "", 1)+"[program:a]\ncommand=/bin/sh -c 'echo hello; exec sleep 1000'\n")
			r := p.start()
			logs := func() []string {
				list, _ := filepath.Glob(p.path("a-std*---supervisor-*.log"))
				return list
			}
			before := logs()
			p.until("it has written", func() bool { return len(before) == 2 && p.read(filepath.Base(before[1])) == "hello\n" })
			if second := p.run("-n", "-c", p.path("conf")); second.code != 2 || !slices.Equal(logs(), before) {
				t.Errorf("exit status %d, logs %q, then %q", second.code, before, logs())
			}
			r.stop()
		})
	}
}

// TestLeftAdded: a group that comes back into the configuration while the rest of it is stopped is added after that.
func TestLeftAdded(t *testing.T) {
	t.Parallel()
	p := newPlace(t)
	only := "[program:only]\ncommand=@SELF@ play only @DIR@/only x\nstartsecs=0\n"
	p.write("conf", basics+idle+only)
	r := p.start()
	p.until("it has started", func() bool { return p.read("only") != "" })
	r.kill()
	p.write("conf", basics+idle)
	r = p.start()
	p.write("conf", basics+idle+only)
	if err := errors.Join(p.call(nil, "supervisor.reloadConfig"), p.call(nil, "supervisor.addProcessGroup", "only")); err != nil {
		t.Fatal(err)
	}
	p.runs("only")
	p.until("it has started again", func() bool { return p.read("only") == "start x\nstop x\nstart x\n" })
	r.stop()
}
