package ctl

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/ctl/mcp"
	"github.com/supvisors/supvisors/rpc"
)

// mcpSession is a child process that runs "supervisorctl mcp" against a fake daemon.
type mcpSession struct {
	t      *testing.T
	cmd    *exec.Cmd
	stdin  io.WriteCloser
	stdout *os.File
	lines  *json.Decoder
	daemon *fake

	// stopping is closed when the daemon has received a call of stopProcess.
	stopping chan struct{}
	// finishStop lets the blocked call of stopProcess return.
	finishStop func()
}

// mcpMessage has the members of a message that the tests look at.
type mcpMessage struct {
	ID     any
	Method string
	Params struct{ ProgressToken any }
	Error  struct{ Message string }
	Result struct {
		IsError bool
		Content []struct{ Text string }
	}
}

func (m mcpMessage) text() string {
	if len(m.Result.Content) == 0 {
		return m.Error.Message
	}
	return m.Result.Content[0].Text
}

func startMCP(t *testing.T, replies map[string]any) *mcpSession {
	t.Helper()
	replies["supervisor.getVersion"] = "3.0"
	release := make(chan struct{})
	s := &mcpSession{
		t:          t,
		daemon:     &fake{replies: replies},
		stopping:   make(chan struct{}),
		finishStop: sync.OnceFunc(func() { close(release) }),
	}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		if method, _, _ := rpc.DecodeCall(body); method == "supervisor.stopProcess" {
			close(s.stopping)
			<-release
		}
		r.Body = io.NopCloser(strings.NewReader(string(body)))
		s.daemon.ServeHTTP(w, r)
	}))
	t.Cleanup(server.Close)
	t.Cleanup(s.finishStop)

	config := filepath.Join(t.TempDir(), "ctl.conf")
	if err := os.WriteFile(config, []byte("[supervisorctl]\nserverurl="+server.URL+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	stdout, childStdout, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer childStdout.Close()
	t.Cleanup(func() { stdout.Close() })
	if err := stdout.SetReadDeadline(time.Now().Add(time.Minute)); err != nil {
		t.Fatal(err)
	}
	s.stdout, s.lines = stdout, json.NewDecoder(stdout)
	s.cmd = exec.CommandContext(t.Context(), os.Args[0], "-c", config, "mcp", "--allow-actions")
	s.cmd.Env = append(os.Environ(), "SUPERVISORCTL_UNDER_TEST=1")
	s.cmd.Stdout = childStdout
	s.stdin, err = s.cmd.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := s.cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.cmd.Wait() })

	s.send(`{"jsonrpc":"2.0","id":0,"method":"initialize","params":{"protocolVersion":"2025-06-18",` +
		`"capabilities":{},"clientInfo":{"name":"test","version":"1"}}}`)
	s.receive()
	s.send(`{"jsonrpc":"2.0","method":"notifications/initialized"}`)
	return s
}

func (s *mcpSession) send(line string) {
	s.t.Helper()
	if _, err := io.WriteString(s.stdin, line+"\n"); err != nil {
		s.t.Fatal(err)
	}
}

func (s *mcpSession) receive() (m mcpMessage) {
	s.t.Helper()
	if err := s.lines.Decode(&m); err != nil {
		s.t.Fatalf("reading the next message: %v", err)
	}
	return m
}

// ping checks that the server responds, and that it has sent nothing else before.
func (s *mcpSession) ping() {
	s.t.Helper()
	s.send(`{"jsonrpc":"2.0","id":"ping","method":"ping"}`)
	if got := s.receive(); got.ID != "ping" {
		s.t.Fatalf("got %+v, want the response to the ping", got)
	}
}

// toolCall returns a request with the ID 1. The ID is the last member, as in the TypeScript SDK.
func toolCall(name, arguments string) string {
	return fmt.Sprintf(`{"method":"tools/call","params":{"name":%q,"arguments":%s},"jsonrpc":"2.0","id":1}`,
		name, arguments)
}

const cancelCall = `{"jsonrpc":"2.0","method":"notifications/cancelled","params":{"requestId":1}}`

func restartReplies() map[string]any {
	return map[string]any{"supervisor.stopProcess": true, "supervisor.startProcess": true}
}

func TestMCPFinishesAbandonedAction(t *testing.T) {
	for name, abandon := range map[string]func(*mcpSession){
		"cancellation": func(s *mcpSession) {
			s.send(cancelCall)
			s.ping()
		},
		"closed input": func(s *mcpSession) { s.stdin.Close() },
		"closed output": func(s *mcpSession) {
			s.stdout.Close()
			s.send(`{"jsonrpc":"2.0","id":2,"method":"ping"}`)
		},
		"SIGTERM": func(s *mcpSession) { s.cmd.Process.Signal(syscall.SIGTERM) },
		"SIGHUP":  func(s *mcpSession) { s.cmd.Process.Signal(syscall.SIGHUP) },
	} {
		t.Run(name, func(t *testing.T) {
			s := startMCP(t, restartReplies())
			s.send(toolCall("restart", `{"names":["web"]}`))
			<-s.stopping
			abandon(s)
			s.finishStop()
			s.stdin.Close()
			s.cmd.Wait()
			if got, want := s.daemon.takeCalls(), `supervisor.startProcess ["web"]`; !slices.Contains(got, want) {
				t.Errorf("got the calls %q, want %q among them", got, want)
			}
		})
	}
}

func TestMCPReportsProgress(t *testing.T) {
	s := startMCP(t, restartReplies())
	s.send(toolCall("restart", `{"names":["web"]},"_meta":{"progressToken":"p"}`))
	if got := s.receive(); got.Method != "notifications/progress" || got.Params.ProgressToken != "p" {
		t.Errorf("got %+v, want progress for the token p", got)
	}
}

func TestMCPSurvivesBadCalls(t *testing.T) {
	grep := func(size int) string {
		return toolCall("logs", `{"grep":"\"}}`+strings.Repeat("x", size)+`"}`)
	}
	s := startMCP(t, map[string]any{
		"supervisor.reloadConfig": map[string]any{"fault": []any{rpc.CantReread, "CANT_REREAD: line 3"}},
	})
	for _, tt := range []struct {
		name, request string
		wantID        any
		want          string
	}{
		{name: "large arguments", request: grep(mcp.MaxArgumentBytes), wantID: 1.0, want: "the limit is 64 KiB"},
		{name: "large message", request: grep(mcp.MaxMessageBytes + 1<<20), wantID: 1.0, want: "limit of 16 MiB"},
		{name: "no JSON", request: `{"id":`, want: "not valid JSON"},
		{name: "no JSON-RPC", request: `{"id":1}`, wantID: 1.0, want: "not valid JSON-RPC"},
		{name: "update of no names", request: toolCall("update", `{"names":[]}`), wantID: 1.0, want: "minItems"},
		{name: "fault", request: toolCall("update", `{}`), wantID: 1.0, want: "error: CANT_REREAD: | line 3"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			s.t = t
			s.send(tt.request)
			if got := s.receive(); got.ID != tt.wantID || !strings.Contains(got.text(), tt.want) {
				t.Errorf("got %q for the ID %v, want %q for %v", got.text(), got.ID, tt.want, tt.wantID)
			}
			s.ping()
		})
	}
}

func TestMCPUpdateTakesNames(t *testing.T) {
	s := startMCP(t, map[string]any{
		"supervisor.reloadConfig":      []any{[]any{[]any{"db", "web"}, []any{}, []any{}}},
		"supervisor.getAllProcessInfo": []any{},
		"supervisor.addProcessGroup":   true,
	})
	s.send(toolCall("update", `{"names":["web"]}`))
	if got, want := s.receive().text(), "web: added process group"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
