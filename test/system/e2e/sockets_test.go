package e2e

import (
	"context"
	"errors"
	"io"
	"net"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/testutil/daemontest"
	"github.com/supvisors/supvisors/internal/testutil/porttest"
)

// visitors connect again and again.
type visitors struct {
	mu     sync.Mutex
	last   string // answer
	failed []error
	stop   context.CancelFunc
	all    sync.WaitGroup
}

func visit(network, address string) *visitors {
	ctx, stop := context.WithCancel(context.Background())
	v := &visitors{stop: stop}
	for range 3 {
		v.all.Go(func() {
			for ctx.Err() == nil {
				text, err := ask(network, address)
				v.mu.Lock()
				if v.last = text; err != nil {
					v.failed = append(v.failed, err)
				}
				v.mu.Unlock()
			}
		})
	}
	return v
}

func ask(network, address string) (string, error) {
	conn, err := net.DialTimeout(network, address, timeout)
	if err != nil {
		return "", err
	}
	defer conn.Close()
	conn.SetDeadline(time.Now().Add(timeout))
	text, err := io.ReadAll(conn)
	if err == nil && len(text) == 0 {
		err = errors.New("closed without an answer")
	}
	return string(text), err
}

func (v *visitors) answer() string {
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.last
}

// TestHeldSockets: nobody is refused while a program with a socket begins anew, whoever wants that, and however the daemon goes on.
func TestHeldSockets(t *testing.T) {
	t.Parallel()
	h := daemontest.NewHost(t)
	port := "127.0.0.1:" + porttest.Free(t, 1)[0]
	h.Write("conf", basics+"[program:web]\ncommand=@SELF@ play serve\nstartsecs=0\nsockets=tcp://"+port+"\n"+
		"[program:local]\ncommand=@SELF@ play serve\nstartsecs=0\nsockets=unix://@DIR@/local.sock\n")
	d := h.Start()
	servers := map[string]*visitors{"web": visit("tcp", port), "local": visit("unix", h.Path("local.sock"))}
	call := func(method string, args ...any) {
		t.Helper()
		if err := h.Call(nil, method, args...); err != nil {
			t.Fatal(method, err)
		}
	}
	for _, step := range []struct {
		name string
		do   func()
	}{
		{"restart", func() {
			for name := range servers {
				call("supervisor.stopProcess", name)
				call("supervisor.startProcess", name)
			}
		}},
		{"update by Supervisor's supervisorctl", func() {
			for name := range servers {
				call("supervisor.reloadConfig")
				call("supervisor.stopProcessGroup", name)
				call("supervisor.removeProcessGroup", name)
				call("supervisor.addProcessGroup", name)
			}
		}},
		{"upgrade, then a restart", func() {
			call("ops.upgrade")
			h.AwaitLog("supervisord upgraded from", 1)
			for name := range servers {
				call("supervisor.stopProcess", name)
				call("supervisor.startProcess", name)
			}
		}},
		{"reload", func() { d.Cmd.Process.Signal(syscall.SIGHUP) }},
	} {
		before := map[string]string{}
		for name, v := range servers {
			h.Until(name+" answers", func() bool { return v.answer() != "" })
			before[name] = v.answer()
		}
		step.do()
		for name, v := range servers {
			h.Until("another "+name+" answers after "+step.name, func() bool { now := v.answer(); return now != "" && now != before[name] })
		}
	}
	for name, v := range servers {
		v.stop()
		v.all.Wait()
		if len(v.failed) > 0 {
			t.Errorf("%s: %v", name, errors.Join(v.failed...))
		}
	}
	d.Stop()
	if conn, err := net.Dial("tcp", port); err == nil {
		conn.Close()
		t.Error("the socket is open without its daemon")
	}
}

// TestForeignSockets: a daemon that is itself handed sockets keeps them from its programs.
func TestForeignSockets(t *testing.T) {
	t.Parallel()
	h := daemontest.NewHost(t)
	h.Write("conf", basics+"[program:env]\ncommand=@SELF@ play env @DIR@/env\nstartsecs=0\n")
	cmd := h.Command(t.Context(), "-n", "-c", h.Path("conf"))
	cmd.Env = append(cmd.Env, "LISTEN_FDS=1", "LISTEN_PID=1", "LISTEN_FDNAMES=x")
	d := h.Launch(cmd)
	h.Until("the program runs", func() bool { return h.Read("env") != "" })
	if text := h.Read("env"); strings.Contains(text, "LISTEN_") {
		t.Errorf("it sees\n%s", text)
	}
	d.Stop()
}
