package e2e

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/lib/build"
	"github.com/supvisors/supvisors/internal/testutil/daemontest"
)

func TestForeground(t *testing.T) {
	t.Parallel()
	h := daemontest.NewHost(t)
	h.Write("conf", basics+idle)
	d := h.Start()
	d.AwaitLog("spawned: 'idle'", 1)
	pid := d.Cmd.Process.Pid
	var daemon, child int
	var info struct {
		PID int `xmlrpc:"pid"`
	}
	if err := d.Call(&daemon, "supervisor.getPID"); err != nil || daemon != pid {
		t.Errorf("getPID: %d, %v", daemon, err)
	}
	if err := d.CallAt(h.URL(), &info, "supervisor.getProcessInfo", "idle"); err != nil {
		t.Error(err)
	}
	child = info.PID
	d.Stop()
	inOrder(t, h.Read("log"),
		fmt.Sprintf(" INFO Set uid to user %d succeeded\n", os.Getuid()),
		" CRIT Server 'unix_http_server' running without any HTTP authentication checking\n",
		" CRIT Server 'inet_http_server' running without any HTTP authentication checking\n",
		" INFO RPC interface 'supervisor' initialized\n",
		fmt.Sprintf(" INFO supervisord started with pid %d\n", pid),
		fmt.Sprintf(" INFO spawned: 'idle' with pid %d\n", child),
		" WARN received SIGTERM indicating exit request\n",
		" INFO waiting for idle to die\n",
		" WARN stopped: idle (terminated by SIGTERM)\n")
	if h.Read("stdout") != h.Read("log") {
		t.Errorf("standard output differs from the log:\n%s", h.Read("stdout"))
	}
	if d.Stderr() != "" {
		t.Errorf("standard error: %s", d.Stderr())
	}
}

// inOrder checks that a text has these parts, in this order.
func inOrder(t *testing.T, text string, parts ...string) {
	t.Helper()
	rest := text
	for _, part := range parts {
		_, after, found := strings.Cut(rest, part)
		if !found {
			t.Fatalf("%q is missing, or out of order:\n%s", part, text)
		}
		rest = after
	}
}

// TestFirstAnswer: who asks as soon as there is an answer finds all programs tried, also behind one that fails at once.
func TestFirstAnswer(t *testing.T) {
	t.Parallel()
	h := daemontest.NewHost(t)
	h.Write("conf", basics+"[program:bad]\ncommand=/does/not/exist\nstartretries=0\npriority=1\n"+
		"[program:many]\ncommand=@SELF@ play idle\nnumprocs=20\nprocess_name=%(process_num)02d\nstartsecs=0\n")
	h.Until("a start in which the daemon does not reach its timeout", func() bool {
		began := time.Now()
		d := h.StartNoWait()
		defer d.Stop()
		var all []struct {
			Name  string `xmlrpc:"name"`
			State string `xmlrpc:"statename"`
		}
		h.Until("the daemon answers", func() bool { return d.Call(&all, "supervisor.getAllProcessInfo") == nil })
		// After a second, the daemon responds although starts are pending, so that a hanging one cannot block it.
		mayHaveTimedOut := time.Since(began) >= time.Second
		for _, one := range all {
			if want := map[bool]string{true: "FATAL", false: "RUNNING"}[one.Name == "bad"]; one.State != want {
				if mayHaveTimedOut {
					return false
				}
				t.Errorf("%s is %s, want %s", one.Name, one.State, want)
			}
		}
		return true
	})
}

func TestSignalsThatEnd(t *testing.T) {
	t.Parallel()
	for _, sig := range []syscall.Signal{syscall.SIGTERM, syscall.SIGINT, syscall.SIGQUIT} {
		t.Run(sig.String(), func(t *testing.T) {
			t.Parallel()
			h := daemontest.NewHost(t)
			h.Write("conf", basics+idle)
			d := h.Start("-s")
			d.AwaitLog("spawned: 'idle'", 1)
			d.Cmd.Process.Signal(sig)
			if code := d.Wait(); code != 0 {
				t.Errorf("exit status %d", code)
			}
			d.CheckClean()
			if out := h.Read("stdout"); out != "" {
				t.Errorf("-s prints %q", out)
			}
		})
	}
}

// TestDetached checks that the command ends with 0 when the daemon is up, and not before.
func TestDetached(t *testing.T) {
	t.Parallel()
	h := daemontest.NewHost(t)
	if err := os.Mkdir(h.Path("work"), 0o700); err != nil {
		t.Fatal(err)
	}
	h.Write("conf", strings.Replace(basics, "user=root", "user=root\ndirectory=@DIR@/work\numask=027", 1)+
		"[program:env]\ncommand=@SELF@ play env @DIR@/env\n")
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	cmd := h.Command(t.Context(), "-c", "conf")
	cmd.ExtraFiles = []*os.File{w, w} // of the script that starts it
	out, err := cmd.CombinedOutput()
	w.Close()
	if err != nil || len(out) > 0 {
		t.Fatalf("%v: %s", err, out)
	}
	r.SetReadDeadline(time.Now().Add(timeout))
	if n, err := r.Read(make([]byte, 1)); n != 0 || err != io.EOF {
		t.Errorf("the daemon keeps a descriptor of its starter: %v", err)
	}
	pid, err := strconv.Atoi(strings.TrimSpace(h.Read("pid")))
	if err != nil {
		t.Fatal(err)
	}
	var up int
	if err := h.Call(&up, "supervisor.getPID"); err != nil || up != pid {
		t.Errorf("getPID: %d, %v", up, err)
	}
	if sid, _, _ := syscall.Syscall(syscall.SYS_GETSID, uintptr(pid), 0, 0); int(sid) != pid {
		t.Errorf("session %d of daemon %d", sid, pid)
	}
	for fd, want := range map[string]string{"0": "/dev/null", "1": "/dev/null", "2": "/dev/null"} {
		if to, err := os.Readlink(fmt.Sprintf("/proc/%d/fd/%s", pid, fd)); err != nil || to != want {
			t.Errorf("descriptor %s is %s, %v", fd, to, err)
		}
	}
	for name, want := range map[string]os.FileMode{"log": 0o644, "pid": 0o640} { // the log is opened before the umask counts, as by Supervisor
		if info, err := os.Stat(h.Path(name)); err != nil || info.Mode().Perm() != want {
			t.Errorf("%s: %v, %v; want %o", name, info, err, want)
		}
	}
	if cwd, err := os.Readlink(fmt.Sprintf("/proc/%d/cwd", pid)); err != nil || cwd != h.Path("work") {
		t.Errorf("directory %s, %v", cwd, err)
	}
	h.Until("the program has told what it sees", func() bool { return h.Read("env") != "" })
	if seen := h.Read("env"); strings.Contains(seen, "SUPVISORS_READY_FD") || strings.Contains(seen, "fd 3 pipe") {
		t.Errorf("the program sees the line to the command:\n%s", seen)
	}

	named := func() {
		t.Helper()
		for _, file := range []string{"comm", "cmdline"} {
			got, err := os.ReadFile(fmt.Sprintf("/proc/%d/%s", pid, file))
			want := map[string]string{"comm": fmt.Sprintf("%.15s\n", filepath.Base(os.Args[0])), "cmdline": os.Args[0] + "\x00-c\x00conf\x00"}[file]
			if err != nil || string(got) != want {
				t.Errorf("%s %q, %v; wanted %q", file, got, err, want)
			}
		}
	}
	named()
	syscall.Kill(pid, syscall.SIGHUP) // the path on the command line was relative to another directory
	h.AwaitLog("supervisord started with pid", 2)
	named()
	syscall.Kill(pid, syscall.SIGTERM)
	h.Until("the daemon has ended", func() bool { return len(h.Processes()) == 0 })
	h.CheckClean()
	has(t, "log", h.Read("log"), "set current directory: '"+h.Path("work")+"'")
}

func TestRestart(t *testing.T) {
	t.Parallel()
	h := daemontest.NewHost(t)
	h.Write("conf", basics+idle+serialsListener)
	d := h.Start()
	starts := func(n int) {
		d.Until(fmt.Sprintf("the listener has seen %d starts", n), func() bool {
			return strings.Count(h.Read("serials"), "SUPERVISOR_STATE_CHANGE_RUNNING") == n
		})
	}
	starts(1)
	for i, name := range []string{"second", "third"} {
		h.Write("conf", basics+serialsListener+"[program:"+name+"]\ncommand=@SELF@ play idle\n")
		d.Cmd.Process.Signal(syscall.SIGHUP)
		d.AwaitLog("spawned: '"+name+"'", 1)
		starts(i + 2)
	}
	var pid int
	if err := d.Call(&pid, "supervisor.getPID"); err != nil || pid != d.Cmd.Process.Pid {
		t.Errorf("getPID: %d, %v", pid, err)
	}
	d.Stop()
	last := -1
	for line := range strings.Lines(h.Read("serials")) {
		serial, err := strconv.Atoi(strings.Fields(line)[0])
		if err != nil || serial <= last {
			t.Errorf("serial %d, %v after %d", serial, err, last)
		}
		last = serial
	}
	if n := strings.Count(h.Read("log"), "received SIGHUP indicating restart request"); n != 2 {
		t.Errorf("%d restarts are logged", n)
	}
	inOrder(t, h.Read("log"), "spawned: 'idle'", "stopped: idle", "spawned: 'second'", "stopped: second", "spawned: 'third'", "stopped: third")
}

// serialsListener is a listener that writes serial number and name of each event of the daemon to a file.
const serialsListener = `[eventlistener:events]
events=SUPERVISOR_STATE_CHANGE
command=@SELF@ play events @DIR@/serials
startsecs=0
`

// TestNothingLeaks checks that a daemon has as many goroutines and descriptors after its restarts as before.
func TestNothingLeaks(t *testing.T) {
	t.Parallel()
	h := daemontest.NewHost(t)
	h.Write("conf", clustered+idle)
	h.Write("rules.xml", "<root/>\n")
	d := h.Start()
	d.AwaitLog("spawned: 'idle'", 1)
	profile := func() (total int, text string) {
		os.Remove(h.Path("goroutines"))
		d.Cmd.Process.Signal(syscall.SIGWINCH)
		d.Until("the goroutines are told", func() bool { text = h.Read("goroutines"); return text != "" })
		fmt.Sscanf(text, "goroutine profile: total %d", &total)
		return total, text
	}
	descriptors := func() int {
		list, err := os.ReadDir(fmt.Sprintf("/proc/%d/fd", d.Cmd.Process.Pid))
		if err != nil {
			t.Fatal(err)
		}
		return len(list)
	}
	goroutines, files := 0, 0
	d.Until("the daemon has settled", func() bool {
		before := goroutines
		goroutines, _ = profile()
		files = descriptors()
		return before == goroutines && strings.Contains(h.Read("log"), "state OPERATION")
	})
	const restarts = 5
	for i := range restarts {
		d.Cmd.Process.Signal(syscall.SIGHUP)
		d.AwaitLog("spawned: 'idle'", i+2)
	}
	d.Until(fmt.Sprintf("there are %d goroutines and %d descriptors, as before the restarts", goroutines, files), func() bool {
		now, _ := profile()
		return now <= goroutines+restarts/2 && descriptors() <= files+restarts/2 // connections end on their own
	})
	d.Stop()
}

// TestSignalsAtTheEnd checks that signals count while the daemon waits for its programs: a shutdown overrides a restart, and is
// not taken back.
func TestSignalsAtTheEnd(t *testing.T) {
	t.Parallel()
	h := daemontest.NewHost(t)
	h.Write("conf", basics+"[program:only]\ncommand=@SELF@ play only @DIR@/lock me\n")
	d := h.Start()
	d.Until("the program runs", func() bool { return strings.Contains(h.Read("lock"), "start") })
	d.Cmd.Process.Signal(syscall.SIGHUP)
	d.AwaitLog("received SIGHUP indicating restart request", 1)
	d.Cmd.Process.Signal(syscall.SIGTERM)
	d.AwaitLog("received SIGTERM indicating exit request", 1)
	d.Cmd.Process.Signal(syscall.SIGHUP)
	if code := d.Wait(); code != 0 {
		t.Errorf("exit status %d: %s", code, d.Stderr())
	}
	d.CheckClean()
	if got := h.Read("lock"); got != "start me\nstop me\n" {
		t.Errorf("the program: %q", got)
	}
	has(t, "log", h.Read("log"), "ignored SIGHUP indicating restart request (shutdown in progress)")
}

func TestReopenLogs(t *testing.T) {
	t.Parallel()
	h := daemontest.NewHost(t)
	h.Write("conf", basics+"[program:talk]\ncommand=@SELF@ play talk\nstdout_logfile=@DIR@/talk.log\n")
	d := h.Start()
	d.Until("the program talks", func() bool { return h.Read("talk.log") != "" })
	for _, name := range []string{"log", "talk.log"} {
		if err := os.Rename(h.Path(name), h.Path(name+".old")); err != nil {
			t.Fatal(err)
		}
	}
	d.Cmd.Process.Signal(syscall.SIGUSR2)
	d.Until("the program's new log is written", func() bool { return h.Read("talk.log") != "" })
	d.Until("the new log exists", func() bool { _, err := os.Stat(h.Path("log")); return err == nil })
	d.Stop()
	has(t, "old log", h.Read("log.old"), "received SIGUSR2 indicating log reopen request")
	has(t, "new log", h.Read("log"), "received SIGTERM indicating exit request")
}

// TestReaderGoesAway checks that a reader of the standard output that ends takes nothing along.
func TestReaderGoesAway(t *testing.T) {
	t.Parallel()
	h := daemontest.NewHost(t)
	h.Write("conf", basics+idle)
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	cmd := h.Command(t.Context(), "-n", "-c", h.Path("conf"))
	cmd.Stdout, cmd.Stderr = w, w
	d := h.Launch(cmd)
	w.Close()
	d.AwaitLog("spawned: 'idle'", 1)
	r.Close()
	var ok bool
	if err := d.Call(&ok, "supervisor.stopProcess", "idle"); err != nil {
		t.Error(err)
	}
	d.AwaitLog("stopped: idle", 1)
	d.Stop()
}

func TestUnderOldName(t *testing.T) {
	t.Parallel()
	h := daemontest.NewHost(t)
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	name := h.Path("supervisord")
	if err := os.Symlink(self, name); err != nil {
		t.Fatal(err)
	}
	run := func(args ...string) daemontest.Result {
		var out, errs strings.Builder
		cmd := h.Command(t.Context(), args...)
		cmd.Path, cmd.Args[0] = name, name
		cmd.Stdout, cmd.Stderr = &out, &errs
		cmd.Run()
		return daemontest.Result{Code: cmd.ProcessState.ExitCode(), Stdout: out.String(), Stderr: errs.String()}
	}
	if got := run("-h"); got.Code != 0 || !strings.HasPrefix(got.Stdout, name+" -- run a set of applications as daemons.\n\nUsage: "+name+" [options]\n") {
		t.Errorf("-h: %+v", got)
	}
	if got, want := run("-v"), (daemontest.Result{Stdout: "4.3.0\n"}); got != want {
		t.Errorf("-v: %+v", got)
	}
	if got, want := run("version"), (daemontest.Result{Stdout: "supvisors " + build.Version + "\n"}); got != want {
		t.Errorf("version: %+v", got)
	}
	if got := run("-x"); got.Code != 2 || !strings.HasSuffix(got.Stderr, "For help, use "+name+" -h\n") {
		t.Errorf("-x: %+v", got)
	}
	// it finds etc/supervisord.conf beside the directory it is in
	if err := os.Mkdir(h.Path("etc"), 0o700); err != nil {
		t.Fatal(err)
	}
	h.Write(filepath.Join("etc", "supervisord.conf"), basics+idle)
	if got := run(); got != (daemontest.Result{}) {
		t.Fatalf("detached: %+v", got)
	}
	pid, err := strconv.Atoi(strings.TrimSpace(h.Read("pid")))
	if err != nil {
		t.Fatal(err)
	}
	if line, err := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", pid)); err != nil || string(line) != name+"\x00" {
		t.Errorf("command line %q, %v", line, err)
	}
	syscall.Kill(pid, syscall.SIGTERM)
	h.Until("the daemon has ended", func() bool { return len(h.Processes()) == 0 })
	h.CheckClean()
}

// TestEndDuringTheStart checks that a signal which comes before the daemon is up counts, and leaves nothing behind.
func TestEndDuringTheStart(t *testing.T) {
	t.Parallel()
	h := daemontest.NewHost(t)
	h.Write("conf", clustered+idle)
	h.Write("rules.xml", "<root/>\n")
	for range 10 {
		os.Remove(h.Path("log"))
		d := h.StartNoWait()
		h.Until("the log is open", func() bool { _, err := os.Stat(h.Path("log")); return err == nil })
		d.Stop()
	}
}
