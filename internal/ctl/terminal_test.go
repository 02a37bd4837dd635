package ctl

import (
	"bytes"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/testutil/ptytest"
	"golang.org/x/sys/unix"
)

// testTimeout is how long a test waits for an event that should happen immediately.
const testTimeout = time.Minute

// session runs supervisorctl as a child process, and collects its output.
type session struct {
	t      *testing.T
	cmd    *exec.Cmd
	in     io.Writer
	out    outcome // out holds the output that expect has not consumed yet.
	exited chan struct{}
}

// startSession starts supervisorctl with pipes for its input and output.
func startSession(t *testing.T, args ...string) *session {
	s := &session{t: t, cmd: underTest(t, args), exited: make(chan struct{})}
	stdin, err := s.cmd.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	s.in, s.cmd.Stdout, s.cmd.Stderr = stdin, &s.out, &s.out
	s.start()
	return s
}

// startTerminal starts supervisorctl on a pseudo terminal of the given type.
func startTerminal(t *testing.T, kind string, args ...string) *session {
	master, slave := ptytest.Open(t)
	return startOn(t, master, slave, kind, args...)
}

func startOn(t *testing.T, master, slave *os.File, kind string, args ...string) *session {
	s := &session{t: t, cmd: underTest(t, args), exited: make(chan struct{})}
	s.cmd.Env = append(s.cmd.Env, "TERM="+kind)
	s.in, s.cmd.Stdin, s.cmd.Stdout, s.cmd.Stderr = master, slave, slave, slave
	s.cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Setctty: true}
	s.start()
	slave.Close()
	go io.Copy(&s.out, master)
	return s
}

func underTest(t *testing.T, args []string) *exec.Cmd {
	conf := filepath.Join(t.TempDir(), "ctl.conf")
	write(t, conf, "[supervisorctl]\n")
	cmd := exec.Command(os.Args[0], append([]string{"-c", conf}, args...)...)
	cmd.Env = append(os.Environ(), "SUPERVISORCTL_UNDER_TEST=1")
	return cmd
}

func (s *session) start() {
	s.t.Helper()
	if err := s.cmd.Start(); err != nil {
		s.t.Fatal(err)
	}
	go func() {
		s.cmd.Wait()
		close(s.exited)
	}()
	s.t.Cleanup(func() {
		s.cmd.Process.Kill()
		<-s.exited
	})
}

// expect waits until the new output contains text, and returns the output before that text.
func (s *session) expect(text string) (before string) {
	s.t.Helper()
	deadline := time.Now().Add(testTimeout)
	for {
		s.out.mu.Lock()
		at := bytes.Index(s.out.b.Bytes(), []byte(text))
		if at >= 0 {
			before = string(s.out.b.Next(at + len(text))[:at])
		}
		s.out.mu.Unlock()
		if at >= 0 {
			return before
		}
		if time.Now().After(deadline) {
			s.t.Fatalf("no %q in %q", text, s.out.String())
		}
		wait()
	}
}

// wait sleeps briefly between two checks of a condition.
func wait() { <-time.After(2 * time.Millisecond) }

func (s *session) send(text string) {
	s.t.Helper()
	if _, err := io.WriteString(s.in, text); err != nil {
		s.t.Fatal(err)
	}
}

// expectCall waits until the server has seen a call.
func expectCall(t *testing.T, server *fake, call string) {
	t.Helper()
	deadline := time.Now().Add(testTimeout)
	for !strings.Contains(strings.Join(server.takeCalls(), "\n"), call) {
		if time.Now().After(deadline) {
			t.Fatalf("no call of %s", call)
		}
		wait()
	}
}

func (s *session) expectExit(status int) {
	s.t.Helper()
	select {
	case <-s.exited:
	case <-time.After(testTimeout):
		s.t.Fatalf("still there, with %q", s.out.String())
	}
	if got := s.cmd.ProcessState.ExitCode(); got != status {
		s.t.Errorf("exit status %d, want %d; output %q", got, status, s.out.String())
	}
}

// liveReplies returns the replies of a server with one running process.
func liveReplies() map[string]any {
	cat := map[string]any{
		"group":       "cat",
		"name":        "cat",
		"state":       20,
		"statename":   "RUNNING",
		"description": "pid 7",
		"pid":         7,
	}
	return map[string]any{
		"supervisor.getVersion":        "3.0",
		"supervisor.getPID":            4242,
		"supervisor.getProcessInfo":    cat,
		"supervisor.getAllProcessInfo": []any{cat},
		"supervisor.startProcess":      map[string]any{"hang": true},
		"supervisor.sendProcessStdin":  true,
		"GET /logtail/cat/stdout":      "some lines\n...",
		"GET /logtail/cat/stderr":      "and errors\n...",
	}
}

func TestInterrupts(t *testing.T) {
	server := newFake(t, liveReplies())
	t.Run("tail -f ends well", func(t *testing.T) {
		s := startSession(t, "-s", server.url, "tail", "-f", "cat")
		s.expect(followBanner + "\nsome lines\n")
		s.cmd.Process.Signal(os.Interrupt)
		s.expect("\n")
		s.expectExit(0)
	})
	t.Run("fg ends well", func(t *testing.T) {
		s := startSession(t, "-s", server.url, "fg", "cat")
		s.expect(followBanner + "\n")
		expectCall(t, server, "GET /logtail/cat/stderr")
		s.cmd.Process.Signal(os.Interrupt)
		s.expect("Exiting foreground\n")
		s.expectExit(0)
	})
	t.Run("a command is left", func(t *testing.T) {
		s := startSession(t, "-s", server.url, "start", "cat")
		expectCall(t, server, "supervisor.startProcess")
		s.cmd.Process.Signal(os.Interrupt)
		s.expectExit(130)
	})
	t.Run("the shell is left", func(t *testing.T) {
		s := startSession(t, "-s", server.url)
		s.expect("supervisor> ")
		s.send("start cat\n")
		expectCall(t, server, "supervisor.startProcess")
		s.cmd.Process.Signal(os.Interrupt)
		s.expect("\n")
		s.expectExit(0)
	})
	t.Run("tail -f in the shell is left alone", func(t *testing.T) {
		s := startSession(t, "-s", server.url)
		s.expect("supervisor> ")
		s.send("tail -f cat\n")
		s.expect("some lines\n")
		s.cmd.Process.Signal(os.Interrupt)
		s.expect("\nsupervisor> ")
		s.send("quit\n")
		s.expectExit(0)
	})
}

func TestForeground(t *testing.T) {
	server := newFake(t, liveReplies())
	s := startSession(t, "-s", server.url, "fg", "cat")
	s.expect(followBanner + "\n")
	s.send("hello\n")
	expectCall(t, server, `supervisor.sendProcessStdin ["cat", "hello\n"]`)
	s.send("last without end")
	s.in.(io.Closer).Close()
	expectCall(t, server, `supervisor.sendProcessStdin ["cat", "last without end\n"]`)
	s.expect("Exiting foreground\n")
	s.expectExit(0)
}

// TestForegroundEnds covers the ways in which the server or the process ends the command fg.
func TestForegroundEnds(t *testing.T) {
	fault := func(code int, text string) map[string]any { return map[string]any{"fault": []any{code, text}} }
	for _, c := range []struct {
		sent any
		want string
		exit int
	}{
		{fault(70, "NOT_RUNNING"), "Process got killed\nExiting foreground\n", 0},
		{fault(6, "SHUTDOWN_STATE"), "ERROR: <Fault 6: 'SHUTDOWN_STATE'>\nExiting foreground\n", 0},
		{fault(20, "NO_FILE: cat"), "ERROR: <Fault 20: 'NO_FILE: cat'>\nExiting foreground\n", 1},
		{fault(403, "FORBIDDEN: x"), "ERROR: <Fault 403: 'FORBIDDEN: x'>\nExiting foreground\n", 1},
		{
			map[string]any{"http": 500},
			"error: <class 'xmlrpc.client.ProtocolError'>, <ProtocolError for 127.0.0.1/RPC2: " +
				"500 Internal Server Error>\n",
			1,
		},
	} {
		replies := liveReplies()
		replies["supervisor.sendProcessStdin"] = c.sent
		delete(replies, "GET /logtail/cat/stdout")
		delete(replies, "GET /logtail/cat/stderr")
		server := newFake(t, replies)
		r := runWith(t, "x\ny\n", "-s", server.url, "fg", "cat")
		if r.out != followBanner+"\n"+c.want || r.exit != c.exit {
			t.Errorf("%v: %+v", c.sent, r)
		}
	}
}

// TestTerminal checks completion and history in the interactive shell, and that the shell restores the terminal
// mode.
func TestTerminal(t *testing.T) {
	server := newFake(t, liveReplies())
	history := filepath.Join(t.TempDir(), "history")
	s := startTerminal(t, "xterm", "-s", server.url, "-r", history)
	s.expect("cat                              RUNNING   pid 7")
	s.expect("supervisor> ")
	s.send("pi\tca\t\r") // The tabs complete the line to "pid cat".
	s.expect("pid cat")
	s.expect("7\r\n")
	s.expect("supervisor> ")
	s.send("pid\r")
	s.expect("4242\r\n")
	s.expect("supervisor> ")
	s.send("\x1b[A\x1b[A\r") // Pressing the up arrow twice recalls the second last line.
	s.expect("pid cat")
	s.expect("\r\n7\r\n")
	s.expect("supervisor> ")
	s.send("shutdown\r")
	s.expect("Really shut the remote supervisord process down y/N? ")
	s.send("n\r")
	s.expect("supervisor> ")
	s.send("tail -f cat\r")
	s.expect("some lines\r\n")
	s.send("\x03")
	s.expect("supervisor> ")
	s.send("\x04")
	s.expectExit(0)
	text, err := os.ReadFile(history)
	if err != nil || string(text) != "pid cat \npid\npid cat \nshutdown\ntail -f cat\n" {
		t.Errorf("history %q, %v", text, err)
	}

	again := startTerminal(t, "xterm", "-s", server.url, "-r", history)
	again.expect("supervisor> ")
	again.send("\x1b[A\x1b[A\x1b[A\x1b[A\r")
	again.expect("\r\n4242\r\n")
	again.expect("supervisor> ")
	again.send("\x03")
	again.expectExit(0)
}

func TestCtrlCInFollowedLogsReturnsToPrompt(t *testing.T) {
	replies := liveReplies()
	replies["GET /ops/logs"] = `{"name": "cat", "text": "a followed line"}` + "\n..."
	s := startTerminal(t, "xterm", "-s", newFake(t, replies).url)
	s.expect("supervisor> ")
	s.send("logs -f\r")
	s.expect("a followed line")
	s.send("\x03")
	s.expect("supervisor> ")
	s.send("pid\r")
	s.expect("4242")
	s.expect("supervisor> ")
	s.send("\x04")
	s.expectExit(0)
}

// TestTerminalLogin checks that the terminal does not echo a password.
func TestTerminalLogin(t *testing.T) {
	server := newFake(t, map[string]any{
		"supervisor.getVersion":        "3.0",
		"supervisor.getPID":            4242,
		"supervisor.getAllProcessInfo": []any{},
	})
	server.login = "me:secret"
	s := startTerminal(t, "xterm", "-s", server.url)
	s.expect("Server requires authentication\r\n")
	s.expect("Username:")
	s.send("me\r")
	s.expect("Password:")
	s.send("secret\r")
	if shown := s.expect("supervisor> "); strings.Contains(shown, "secret") {
		t.Errorf("the password is shown: %q", shown)
	}
	s.send("pid\r")
	s.expect("4242\r\n")
	s.send("quit\r")
	s.expectExit(0)
}

// TestTerminalForeground checks that fg sends the terminal's input to the process.
func TestTerminalForeground(t *testing.T) {
	server := newFake(t, liveReplies())
	s := startTerminal(t, "xterm", "-s", server.url, "fg", "cat")
	s.expect(followBanner)
	s.expect("some lines")
	s.send("typed\r")
	expectCall(t, server, `supervisor.sendProcessStdin ["cat", "typed\n"]`)
	s.send("\x03")
	s.expect("Exiting foreground\r\n")
	s.expectExit(0)
}

// TestDumbTerminalLogin checks that passwords stay hidden on a terminal that the line editor does not support.
func TestDumbTerminalLogin(t *testing.T) {
	server := newFake(t, map[string]any{
		"supervisor.getVersion":        "3.0",
		"supervisor.getPID":            4242,
		"supervisor.getAllProcessInfo": []any{},
	})
	server.login = "me:secret"
	s := startTerminal(t, "dumb", "-s", server.url, "-i", "pid")
	s.expect("Username:")
	s.send("me\n")
	s.expect("Password:")
	s.send("secret\n")
	if shown := s.expect("4242\r\n"); strings.Contains(shown, "secret") {
		t.Errorf("the password is shown: %q", shown)
	}
	s.expectExit(0)
}

// TestTerminalWithoutSize checks that line editing and password prompts work on a terminal with 0 columns,
// which "docker exec -t" may provide.
func TestTerminalWithoutSize(t *testing.T) {
	server := newFake(t, liveReplies())
	master, slave := ptytest.Open(t)
	if err := unix.IoctlSetWinsize(int(master.Fd()), unix.TIOCSWINSZ, &unix.Winsize{}); err != nil {
		t.Fatal(err)
	}
	s := startOn(t, master, slave, "xterm", "-s", server.url)
	s.expect("supervisor> ")
	s.send("id\x01p\r") // Ctrl-A moves the cursor to the beginning of the line.
	s.expect("4242")
	s.send("quit\r")
	s.expectExit(0)
}

// TestTerminalSecret checks that a paste may exceed the terminal's line limit, and that the shell gets no part of it.
func TestTerminalSecret(t *testing.T) {
	replies := liveReplies()
	replies["ops.secret_list"] = []any{}
	replies["ops.secret_set"] = map[string]any{"deployed": true}
	s := startTerminal(t, "xterm", "-s", newFake(t, replies).url)
	s.expect("supervisor> ")
	s.send("secret set shop KEY\r")
	s.expect("Value of KEY: ")
	s.send("\x1b[200~" + strings.Repeat("tiger", 1000) + "\rquit\x1b[201~\r")
	if shown := s.expect("stored 5005 bytes in 2 lines"); strings.Contains(shown, "tiger") {
		t.Errorf("the value is shown: %q", shown)
	}
	s.expect("supervisor> ")
	s.send("secret set shop KEY\r")
	s.expect("Value of KEY: ")
	s.send("tiger\rquit\r")
	s.expect("several lines")
	s.expect("supervisor> ")
	s.send("pid\r")
	s.expect("4242")
	s.send("quit\r")
	s.expectExit(0)
}
