package ctl

import (
	"io"
	"net/http"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/testutil/ptytest"
)

// heldRolloutServer serves a rollback that runs until end is closed.
func heldRolloutServer(t *testing.T) (url string, end chan struct{}) {
	end = make(chan struct{})
	return deployServer(t, func(w http.ResponseWriter, r *http.Request) {
		io.Copy(io.Discard, r.Body) // The server notices a closed connection only after the body.
		switch r.URL.Path {
		case "/rpc/ops.rollback":
			io.WriteString(w, `{"serial": 1, "state": "running", "lines": ["begun"], "progress": [
				{"node": "n1", "state": "healthy"}, {"node": "n2", "state": "left_out"},
				{"node": "n3", "state": "changing"}, {"node": "n4", "state": "waiting"}]}`)
		case "/rpc/ops.await_certificates":
			io.WriteString(w, `{"domains": [{"url": "https://shop.test/api", "port": 8443}]}`)
		default:
			select {
			case <-end:
			case <-r.Context().Done():
			}
			io.WriteString(w, `{"output": [{"node": "n1", "text": "migrated"}], "rollout": {"state": "done",
				"lines": ["begun", "n3: good", "ended"],
				"notes": [{"node": "n3", "text": "good", "kind": "state", "display": "healthy"}],
				"progress": [{"node": "n3", "state": "healthy"}]}}`)
		}
	}), end
}

func TestRolloutKeepsLinesForScripts(t *testing.T) {
	url, end := heldRolloutServer(t)
	close(end)
	want := result{
		out:    "begun\nn1 | migrated\nn3: good\nended\nhttps://shop.test/api\n",
		errOut: "visitors open https://shop.test:8443/api\n",
	}
	if got := runWith(t, "", "-s", url, "rollback", "shop"); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestRolloutAdaptsToTerminalSize(t *testing.T) {
	t.Setenv("NO_COLOR", "1")
	url, end := heldRolloutServer(t)
	master, slave := ptytest.Open(t)
	fd := int(master.Fd())
	resize := func(size unix.Winsize) {
		if err := unix.IoctlSetWinsize(fd, unix.TIOCSWINSZ, &size); err != nil {
			t.Fatal(err)
		}
	}
	resize(unix.Winsize{})
	s := startOn(t, master, slave, "xterm", "-s", url, "rollback", "shop")
	for _, text := range []string{"1 of 4 nodes done", "n1  healthy", "n2  skipped", "n3  updating", "n4  queued\r\x1b[5A"} {
		s.expect(text)
	}
	resize(unix.Winsize{Col: 20, Row: 5})
	s.expect("\n  and 2 more: 1 q...\r\x1b[4A")
	close(end)
	s.expect("\r\x1b[Jn1 | migrated\r\n  n3  healthy\r\nended\r\n")
	s.expect("Done in ")
	s.expect("s\r\nhttps://shop.test:8443/api\r\n")
	s.expectExit(exitSuccess)
}

func TestRolloutOnDumbTerminal(t *testing.T) {
	url, end := heldRolloutServer(t)
	close(end)
	s := startTerminal(t, "dumb", "-s", url, "rollback", "shop")
	if got, want := s.expect("Done in "), "begun\r\nn1 | migrated\r\nn3: healthy\r\n  n3  healthy\r\nended\r\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	s.expectExit(exitSuccess)
}

func TestInterruptErasesRolloutTable(t *testing.T) {
	t.Setenv("NO_COLOR", "")
	url, _ := heldRolloutServer(t)
	s := startTerminal(t, "xterm", "-s", url, "rollback", "shop")
	s.expect("n1  \x1b[32mhealthy")
	// The key Ctrl-C also makes the terminal discard output, which could include the expected text.
	if err := s.cmd.Process.Signal(unix.SIGINT); err != nil {
		t.Fatal(err)
	}
	s.expect("\r\x1b[Jthe roll-out ")
	s.expect("deploy shop --follow")
	s.expectExit(exitInterrupted)
}
