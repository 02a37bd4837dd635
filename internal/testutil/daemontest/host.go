package daemontest

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/testutil/porttest"
	"github.com/supvisors/supvisors/internal/testutil/tagtest"
	"github.com/supvisors/supvisors/internal/testutil/wait"
	"github.com/supvisors/supvisors/rpc"
)

// DefaultTimeout is the initial value of [Host.Timeout]. It only ends a test that hangs. When all suites share two
// cores, a healthy deploy to three nodes can take over a minute.
const DefaultTimeout = 4 * time.Minute

// logTailSize is the number of bytes of a log that a failed test prints.
const logTailSize = 32 << 10

// BaseConfig is the beginning of most configurations. It names the files that the methods of [Host] expect: log, pid
// and sock. Its last section is [inet_http_server], so a login can be appended directly.
const BaseConfig = `[supervisord]
logfile=@DIR@/log
pidfile=@DIR@/pid
childlogdir=@DIR@
user=root
[unix_http_server]
file=@DIR@/sock
[inet_http_server]
port=127.0.0.1:@PORT@
`

// A Host is a private directory and a port for a daemon, together with all processes that are started there.
// Methods that return no error end the test if they fail.
type Host struct {
	T    testing.TB
	Dir  string // Dir is the working directory of all commands. It is removed when the test ends.
	Port string // Port is free for TCP and UDP, and no other test gets it.
	Tag  string // Tag is the entry, "NAME=value", that marks the environment of the host's processes.

	// A test may change the following fields before it starts a daemon.

	Binary  string        // Binary is the absolute path of the daemon. The default is the test binary.
	Wrapper []string      // Wrapper is put before each command, for example "ip", "netns", "exec", "n1".
	Env     []string      // Env is added to the environment of each command.
	Timeout time.Duration // Timeout bounds each wait, call and command.
}

// NewHost returns a host with an empty directory.
func NewHost(t testing.TB) *Host {
	t.Helper()
	dir, err := os.MkdirTemp("", "sv") // The path of t.TempDir can be too long for a Unix socket.
	if err != nil {
		t.Fatal(err)
	}
	h := &Host{T: t, Dir: dir, Binary: testBinary(t), Timeout: DefaultTimeout}
	t.Cleanup(h.removeFiles) // This runs after the cleanup of the tag, when no process writes to the directory.
	h.Tag = tagtest.New(t)
	h.Port = porttest.Free(t, 1)[0]
	return h
}

// removeFiles removes the host's directory. If the test has failed, it prints the end of the log first.
func (h *Host) removeFiles() {
	if h.T.Failed() {
		if log, _ := os.ReadFile(h.Path("log")); len(log) > 0 {
			h.T.Logf("log of %s:\n%s", h.Dir, log[max(0, len(log)-logTailSize):])
		}
	}
	os.RemoveAll(h.Dir)
}

func testBinary(t testing.TB) string {
	t.Helper()
	path, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	return path
}

// Path returns the absolute path of a file in the host's directory.
func (h *Host) Path(name string) string { return filepath.Join(h.Dir, name) }

// URL returns the HTTP address of the host's port on the loopback interface, without a trailing slash.
func (h *Host) URL() string { return "http://127.0.0.1:" + h.Port }

// Expand replaces @DIR@, @PORT@ and @SELF@ with the host's directory, its port and the test binary. It also replaces
// user=root with the current user, because only a daemon that runs as root may name another user.
func (h *Host) Expand(text string) string {
	if os.Getuid() != 0 {
		text = strings.ReplaceAll(text, "user=root", fmt.Sprint("user=", os.Getuid()))
	}
	return strings.NewReplacer("@DIR@", h.Dir, "@PORT@", h.Port, "@SELF@", testBinary(h.T)).Replace(text)
}

// Write expands text and writes it to a file in the host's directory.
func (h *Host) Write(name, text string) {
	h.T.Helper()
	if err := os.WriteFile(h.Path(name), []byte(h.Expand(text)), 0o600); err != nil {
		h.T.Fatal(err)
	}
}

// Read returns the contents of a file in the host's directory, or "" if the file does not exist.
func (h *Host) Read(name string) string {
	h.T.Helper()
	data, err := os.ReadFile(h.Path(name))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		h.T.Fatal(err)
	}
	return string(data)
}

// Until is [wait.Until] with the host's test and timeout.
func (h *Host) Until(description string, done func() bool) {
	h.T.Helper()
	wait.Until(h.T, h.Timeout, description, done)
}

// AwaitLog waits until the daemon's log contains text at least n times.
func (h *Host) AwaitLog(text string, n int) {
	h.T.Helper()
	h.Until(fmt.Sprintf("%q is logged %d times", text, n), func() bool {
		return strings.Count(h.Read("log"), text) >= n
	})
}

// Call calls an XML-RPC method through the daemon's Unix socket, and decodes the result into out unless out is nil.
func (h *Host) Call(out any, method string, args ...any) error {
	return h.CallAt("unix://"+h.Path("sock"), out, method, args...)
}

// MustCall is like Call, but ends the test if the call fails.
func (h *Host) MustCall(out any, method string, args ...any) {
	h.T.Helper()
	if err := h.Call(out, method, args...); err != nil {
		h.T.Fatalf("%s: %v", method, err)
	}
}

// CallAt is like Call for the server at url, which may contain a user name and a password.
func (h *Host) CallAt(url string, out any, method string, args ...any) error {
	client, err := rpc.NewClient(rpc.ClientConfig{URL: url})
	if err != nil {
		h.T.Errorf("the test calls an invalid URL: %v", err) // The caller may expect an error, but not this one.
		return err
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(h.T.Context(), h.Timeout)
	defer cancel()
	return client.Call(ctx, method, out, args...)
}

// Processes returns the pids of the host's live processes: daemons, their programs, and descendants of those.
func (h *Host) Processes() []int { return tagtest.Find(h.Tag) }

// KillAll kills all processes of the host, as a power failure does, and waits until they are gone.
func (h *Host) KillAll() {
	h.T.Helper()
	tagtest.Kill(h.T, h.Tag, h.Timeout)
}

// CheckClean reports an error if a daemon has left a process, a socket or a pid file behind, or the port is in use.
func (h *Host) CheckClean() {
	h.T.Helper()
	if pids := h.Processes(); len(pids) > 0 {
		h.T.Errorf("processes are left: %v", pids)
	}
	for _, pattern := range []string{"*sock", "pid"} { // The star also matches hidden files.
		if left, _ := filepath.Glob(h.Path(pattern)); len(left) > 0 {
			h.T.Errorf("files are left: %v", left)
		}
	}
	ln, err := net.Listen("tcp", "127.0.0.1:"+h.Port)
	if err != nil {
		h.T.Errorf("the port is not free: %v", err)
		return
	}
	ln.Close()
}
