package e2e

import (
	"errors"
	"fmt"
	"net"
	"os"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/testutil/daemontest"
)

// manager stands for the service manager.
type serviceManager struct {
	*net.UnixConn
	t *testing.T
}

func newManager(t *testing.T, address string) *serviceManager {
	t.Helper()
	conn, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: address, Net: "unixgram"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	return &serviceManager{UnixConn: conn, t: t}
}

// hears waits for a message that matches the whole pattern, and returns what came before it.
func (m *serviceManager) hears(pattern string) (before []string) {
	m.t.Helper()
	m.SetReadDeadline(time.Now().Add(timeout))
	buf := make([]byte, 4096)
	for {
		n, err := m.Read(buf)
		if err != nil {
			m.t.Fatalf("in vain waited for %s after %q: %v", pattern, before, err)
		}
		if text := string(buf[:n]); !regexp.MustCompile("^(?:" + pattern + ")$").MatchString(text) {
			before = append(before, text)
			continue
		}
		return before
	}
}

// The service manager hears of each step in the life of the daemon, on either kind of socket; programs cannot speak for it.
func TestNotify(t *testing.T) {
	t.Parallel()
	for _, abstract := range []bool{false, true} {
		t.Run(fmt.Sprintf("abstract %v", abstract), func(t *testing.T) {
			t.Parallel()
			h := daemontest.NewHost(t)
			address := h.Path("notify")
			if abstract {
				address = "@" + h.Dir
			}
			m := newManager(t, address)
			h.Write("conf", basics+"[program:env]\ncommand=@SELF@ play env @DIR@/env\n[program:off]\ncommand=/bin/true\nautostart=false\n"+
				"[program:lost]\ncommand=/none\nstartretries=0\n")
			cmd := h.Command(t.Context(), "-n", "-c", h.Path("conf"))
			cmd.Env = append(cmd.Env, "NOTIFY_SOCKET="+address, "WATCHDOG_USEC=100000")
			d := h.Launch(cmd)
			up := "READY=1\nSTATUS=0 of 3 processes run.*"
			if before := m.hears(up); before != nil {
				t.Errorf("before it is ready: %q", before)
			}
			var started bool
			if err := d.Call(&started, "supervisor.startProcess", "env"); err == nil { // it was started, and the port is open
				t.Error("env was not started before the daemon was ready")
			}
			m.hears("WATCHDOG=1")
			before := m.hears("STATUS=1 of 3 processes run; FATAL: lost")
			if !slices.Contains(before, "WATCHDOG=1") {
				t.Errorf("the watchdog hears nothing: %q", before)
			}
			h.Until("the program has told its environment", func() bool { return h.Read("env") != "" })
			if env := h.Read("env"); strings.Contains(env, "NOTIFY_SOCKET") || strings.Contains(env, "WATCHDOG") {
				t.Errorf("a program may speak for the daemon:\n%s", env)
			}
			cmd.Process.Signal(syscall.SIGHUP)
			m.hears("RELOADING=1\nMONOTONIC_USEC=[1-9][0-9]+\nSTATUS=.*")
			m.hears(up)
			cmd.Process.Signal(syscall.SIGTERM)
			m.hears("STOPPING=1\nSTATUS=.*")
			if code := d.Wait(); code != 0 {
				t.Errorf("exit status %d: %s", code, d.Stderr())
			}
			d.CheckClean()
		})
	}
}

// TestWatchdogOfSessions: systemd counts on through a restart and an upgrade, and a new session would wait half of the time for its first sign of life.
func TestWatchdogOfSessions(t *testing.T) {
	t.Parallel()
	h := daemontest.NewHost(t)
	m := newManager(t, h.Path("notify"))
	h.Write("conf", basics)
	cmd := h.Command(t.Context(), "-n", "-c", h.Path("conf"))
	cmd.Env = append(cmd.Env, "NOTIFY_SOCKET="+h.Path("notify"), "WATCHDOG_USEC=3600000000")
	d := h.Launch(cmd)
	const up, alive = "READY=1\nSTATUS=.*", "WATCHDOG=1"
	m.hears(up)
	for _, sig := range []syscall.Signal{syscall.SIGHUP, syscall.SIGUSR1} {
		m.hears(alive)
		cmd.Process.Signal(sig)
		m.hears("RELOADING=1\n(.*\n)*.*")
		if before := m.hears(up); !slices.Contains(before, alive) {
			t.Errorf("%v: the last sign of life of the session is missing: %q", sig, before)
		}
	}
	m.hears(alive)
	d.Stop()
}

// TestStopTakesTime: systemd would fail a reload, or kill all programs, because one takes its time to stop.
func TestStopTakesTime(t *testing.T) {
	t.Parallel()
	h := daemontest.NewHost(t)
	m := newManager(t, h.Path("notify"))
	h.Write("conf", basics+"[program:slow]\ncommand=@SELF@ play idle\nstopwaitsecs=1000\npre_stop=/bin/sleep 1000\nhook_timeout=3\n")
	cmd := h.Command(t.Context(), "-n", "-c", h.Path("conf"))
	cmd.Env = append(cmd.Env, "NOTIFY_SOCKET="+h.Path("notify"))
	d := h.Launch(cmd)
	m.hears("STATUS=1 of 1 processes run")
	cmd.Process.Signal(syscall.SIGHUP)
	m.hears("EXTEND_TIMEOUT_USEC=10[0-9]{8}\nSTATUS=.*")
	m.hears("READY=1\nSTATUS=.*")
	m.hears("STATUS=1 of 1 processes run")
	d.Stop()
}

// A daemon that detaches is introduced by the process that the service manager knows. Without a watchdog nobody asks for signs of life.
func TestNotifyDetached(t *testing.T) {
	t.Parallel()
	h := daemontest.NewHost(t)
	m := newManager(t, h.Path("notify"))
	h.Write("conf", basics)
	cmd := h.Command(t.Context(), "-c", h.Path("conf"))
	cmd.Env = append(cmd.Env, "NOTIFY_SOCKET="+h.Path("notify"))
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	if before := m.hears("MAINPID=" + strings.TrimSpace(h.Read("pid"))); before != nil {
		t.Errorf("before the pid: %q", before)
	}
	if before := m.hears("READY=1\nSTATUS=0 of 0 processes run"); before != nil {
		t.Errorf("before it is ready: %q", before)
	}
	stopDetached(h)
	if before := m.hears("STOPPING=1\nSTATUS=.*"); before != nil {
		t.Errorf("a daemon at rest said %q", before)
	}
	m.SetReadDeadline(time.Now())
	if _, err := m.Read(make([]byte, 9)); !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("there is more after the end: %v", err)
	}
}
