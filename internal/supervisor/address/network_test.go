package address

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/testutil/buildtest"
	"github.com/supvisors/supvisors/internal/testutil/tagtest"
	"github.com/supvisors/supvisors/internal/testutil/wait"
)

const patience = 90 * time.Second

// host is a network namespace that a sleeping process holds. It may have a daemon.
type host struct {
	t        *testing.T
	bin, dir string
	// tag is a value in the environment of this host's processes.
	tag    string
	pid    string
	daemon *exec.Cmd
}

// programs builds the binaries for the subtests of t.
func programs(t *testing.T) (bin string) {
	if _, err := exec.LookPath("ip"); err != nil {
		t.Skip("needs ip: sudo apt-get install iproute2")
	}
	if os.Getuid() != 0 || exec.Command("unshare", "-n", "true").Run() != nil {
		t.Skip("needs root")
	}
	bin = t.TempDir()
	buildtest.Programs(t, bin, "supvisors", "supervisorctl")
	return bin
}

// newNetwork returns a switch at 10.9.9.254, and n hosts with eth0 at 10.9.9.1, fd99::1 and so on.
func newNetwork(t *testing.T, bin string, n int) (lan *host, hosts []*host) {
	t.Parallel()
	lan = newHost(t, bin)
	lan.ip("link add br0 up address 02:00:00:00:00:fe type bridge", "addr add 10.9.9.254/24 dev br0")
	for i := 1; i <= n; i++ {
		h := newHost(t, bin)
		lan.ip(fmt.Sprintf("link add v%d up master br0 type veth peer name eth0 netns %s", i, h.pid))
		h.ip("link set lo up", "link set eth0 up", fmt.Sprintf("addr add 10.9.9.%d/24 dev eth0", i),
			fmt.Sprintf("addr add fd99::%d/64 dev eth0 nodad", i))
		hosts = append(hosts, h)
	}
	return lan, hosts
}

func newHost(t *testing.T, bin string) *host {
	dir, err := os.MkdirTemp("", "address") // short enough for a socket
	if err != nil {
		t.Fatal(err)
	}
	h := &host{t: t, bin: bin, dir: dir, tag: "ADDRESS_HOST=" + dir}
	holder := exec.Command("sleep", "1000")
	holder.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWNET}
	t.Cleanup(func() {
		tagtest.Kill(t, h.tag, patience)
		if log, _ := os.ReadFile(filepath.Join(dir, "log")); t.Failed() {
			t.Logf("%s", log)
		}
		os.RemoveAll(dir)
	})
	h.start(holder)
	h.pid = strconv.Itoa(holder.Process.Pid)
	return h
}

func (h *host) start(cmd *exec.Cmd) {
	cmd.Env = append(os.Environ(), h.tag)
	if err := cmd.Start(); err != nil {
		h.t.Fatal(err)
	}
}

func (h *host) command(args ...string) *exec.Cmd {
	return exec.Command("nsenter", append([]string{"-t", h.pid, "-n"}, args...)...)
}

func (h *host) ip(commands ...string) string {
	h.t.Helper()
	cmd := h.command("ip", "-o", "-batch", "-")
	cmd.Stdin = strings.NewReader(strings.Join(commands, "\n") + "\n")
	out, err := cmd.CombinedOutput()
	if err != nil {
		h.t.Fatalf("ip %q: %v: %s", commands, err, out)
	}
	return string(out)
}

// expect checks at once whether the host has addresses.
func (h *host) expect(there bool, ips ...string) {
	h.t.Helper()
	all := h.ip("addr show")
	for _, ip := range ips {
		if strings.Contains(all, " "+ip+"/") != there {
			h.t.Fatalf("the host has %s: want %v\n%s", ip, there, all)
		}
	}
}

// write writes a file of the daemon.
func (h *host) write(name, text string) {
	if err := os.WriteFile(filepath.Join(h.dir, name), []byte(text), 0o600); err != nil {
		h.t.Fatal(err)
	}
}

// configure writes the configuration. The text continues [supervisord].
func (h *host) configure(text string) {
	h.write("conf", `[unix_http_server]
file=%(here)s/sock
[supervisorctl]
serverurl=unix://%(here)s/sock
[program-default]
startsecs=0
startretries=0
[supervisord]
logfile=%(here)s/log
pidfile=%(here)s/pid
childlogdir=%(here)s
`+text)
}

func (h *host) boot(text string) {
	h.configure(text)
	h.daemon = h.command(filepath.Join(h.bin, "supvisors"), "-n", "-c", filepath.Join(h.dir, "conf"))
	h.start(h.daemon)
	h.await("pid", strconv.Itoa(h.daemon.Process.Pid))
}

// end signals the daemon and waits for its end.
func (h *host) end(sig syscall.Signal) {
	h.daemon.Process.Signal(sig)
	h.daemon.Wait()
}

func (h *host) ctl(command string) string {
	args := append([]string{filepath.Join(h.bin, "supervisorctl"), "-c", filepath.Join(h.dir, "conf")},
		strings.Fields(command)...)
	out, _ := h.command(args...).CombinedOutput() // The output suffices, so the exit status is ignored.
	return string(out)
}

// do runs a command of supervisorctl once, and checks its output.
func (h *host) do(command, want string) {
	h.t.Helper()
	if out := h.ctl(command); !strings.Contains(out, want) {
		h.t.Fatalf("%s: no %q in\n%s", command, want, out)
	}
}

// stays checks repeatedly, for the duration d, that a command's output contains want.
func (h *host) stays(d time.Duration, command, want string) {
	h.t.Helper()
	for end := time.Now().Add(d); time.Now().Before(end); <-time.After(500 * time.Millisecond) {
		h.do(command, want)
	}
}

// await repeats a command of supervisorctl until its output has a text.
func (h *host) await(command, want string) {
	h.t.Helper()
	wait.UntilNoProblem(h.t, patience, command+" prints "+want, func() string {
		if out := h.ctl(command); !strings.Contains(out, want) {
			return "it prints\n" + out
		}
		return ""
	})
}
