package e2e

import (
	"context"
	"crypto/rand"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/supervisor/leftover"
	"github.com/supvisors/supvisors/internal/testutil/buildtest"
	"github.com/supvisors/supvisors/internal/testutil/daemontest"
)

const (
	oneOffNode = `[supervisord]
logfile=@DIR@/log
pidfile=@DIR@/pid
fleet=true
audit=true
[unix_http_server]
file=@DIR@/sock
[inet_http_server]
port=127.0.0.1:@PORT@
[user:ada]
password=pw
role=admin
[user:ci]
password=pw
role=operate
programs=shop:*
`
	oneOffApp = `[app:shop]
path=@DIR@/shop
user=root
environment=DATABASE="orders"
env_files=.env
[program:web]
command=cat
replicas=0
environment=ROLE="web"
rlimit_nofile=321
no_new_privileges=true
[program:guest]
command=cat
replicas=0
user=nobody
directory=/
`
)

// installOneOffApp puts version 1 of oneOffApp on a host whose daemon does not run yet.
func installOneOffApp(h *daemontest.Host) {
	for name, text := range map[string]string{
		"pid.state/apps/shop/1/supvisors.conf": oneOffApp,
		"pid.state/apps/shop/in-use":           "1\n",
		"shop/releases/1/.env":                 "COLOR=red\n",
	} {
		if err := os.MkdirAll(filepath.Dir(h.Path(name)), 0o700); err != nil {
			h.T.Fatal(err)
		}
		h.Write(name, text)
	}
}

// oneOffClient runs supervisorctl. The output of a client in the background goes to the file "stdout" of its Host.
type oneOffClient struct {
	*daemontest.Host
	prefix []string
}

func newOneOffClient(t *testing.T, binary string, prefix ...string) oneOffClient {
	h := daemontest.NewHost(t)
	h.Binary = binary
	return oneOffClient{Host: h, prefix: prefix}
}

func (c oneOffClient) script(text string) *exec.Cmd {
	return c.Command(context.Background(), slices.Concat(c.prefix, []string{"run", "shop:web", "--", "sh", "-c", text})...)
}

func (c oneOffClient) awaitOutput(text string) {
	c.T.Helper()
	c.Until("the client prints "+text, func() bool { return strings.Contains(c.Read("stdout"), text) })
}

func buildOneOffClient(t *testing.T) string {
	dir := t.TempDir()
	buildtest.Programs(t, dir, "supervisorctl")
	return filepath.Join(dir, "supervisorctl")
}

// TestRunThroughAnotherNode talks to node1, and only node2 has the app.
func TestRunThroughAnotherNode(t *testing.T) {
	t.Parallel()
	binary := buildOneOffClient(t)
	c := daemontest.NewCluster(t, 2)
	installOneOffApp(c.Nodes[1].Host)
	for i, role := range []string{"operate", "read"} {
		c.Nodes[i].Write("conf", oneOffNode+"[user:bob]\npassword=pw\nrole="+role+
			"\n[rpcinterface:supvisors]\nsynchro_options=LIST\ncluster_secret=0123456789abcdef\nsupvisors_list="+c.List()+"\n")
		c.Start(i)
	}
	c.AwaitAgreement(0, 1)
	holder := c.Nodes[1]
	login := func(t *testing.T, user string) oneOffClient {
		return newOneOffClient(t, binary, "-s", c.Nodes[0].URL(), "-u", user, "-p", "pw")
	}

	for _, tt := range []struct {
		user, line, last string
		status           int
		stdout, stderr   string
		needsRoot        bool
	}{
		{user: "ci", line: "shop:web -- sh -c", last: "echo $DATABASE $ROLE $COLOR $SUPERVISOR_RELEASE; ls -A",
			stdout: "orders web red 1\n.env\n"},
		{user: "ci", line: "shop -- sh -c", last: "echo $DATABASE $ROLE $COLOR; ulimit -n", stdout: "orders red\n321\n"},
		{user: "ci", line: "shop -- printf [%s] --help -- --nodes \xff", stdout: "[--help][--][--nodes][\xff][]"},
		{user: "ci", line: "shop -- sh -c", last: "echo a; echo b >&2; exit 7", status: 7, stdout: "a\n", stderr: "b\n"},
		{user: "ci", line: "shop -- sh -c", last: "kill -PIPE $$", status: 128 + int(syscall.SIGPIPE)},
		{user: "ci", line: "shop -- sh -c", last: "sleep 1000 & echo left", stdout: "left\n"},
		{user: "ci", line: "shop -- ./missing", status: 127, stderr: "can't find command"},
		{user: "ci", line: "shop -- ./.env", status: 126, stderr: "not executable"},
		{user: "ci", line: "shop --wrong -- true", status: 125, stderr: "--wrong"},
		{user: "ci", line: "shop --nodes node1 -- true", status: 125, stderr: "node1 has no app"},
		{user: "ci", line: "shop --nodes node3 -- true", status: 125, stderr: "not the name of one node"},
		{user: "ci", line: "shop:db --nodes node2 -- true", status: 125, stderr: "has no program"},
		{user: "ci", line: "blog -- true", status: 125, stderr: "needs access to all programs"},
		{user: "ci", line: "shop:guest -- true", status: 125, stderr: "requires the admin role", needsRoot: true},
		{user: "ada", line: "shop:guest -- sh -c", last: "id -un >/dev/stdout", stdout: "nobody\n", needsRoot: true},
		{user: "bob", line: "shop -- true", status: 125, stderr: "node2: "},
		{user: "eve", line: "shop -- true", status: 125, stderr: "login"},
	} {
		t.Run(tt.user+" "+strings.ToValidUTF8(tt.line, "?"), func(t *testing.T) {
			if tt.needsRoot && os.Getuid() != 0 {
				t.Skip("needs root")
			}
			client := login(t, tt.user)
			got := client.Run(slices.Concat(client.prefix, strings.Fields("run "+tt.line), []string{tt.last})...)
			if got.Code != tt.status || got.Stdout != tt.stdout || !strings.Contains(got.Stderr, tt.stderr) {
				t.Errorf("got %#v, want status %d, stdout %q and stderr %q", got, tt.status, tt.stdout, tt.stderr)
			}
		})
	}

	t.Run("binary data", func(t *testing.T) {
		data := make([]byte, 5<<20)
		rand.Read(data)
		client := login(t, "ci")
		cmd := client.script("cat")
		cmd.Stdin = strings.NewReader(string(data))
		status := client.Launch(cmd).Wait()
		if got := client.Read("stdout"); status != 0 || got != string(data) {
			t.Errorf("status %d and %d bytes, want 0 and the input", status, len(got))
		}
	})
	t.Run("signals and a lost client behind unread input", func(t *testing.T) {
		client := login(t, "ci")
		cmd := client.script(`trap 'echo signalled' USR1; trap 'echo TERM >cleaned; exit' TERM
			head -c 3000000 >/dev/null
			(trap '' TERM; setsid env -i sleep 1000 & echo $! >orphan)
			sleep 1000 & echo ready; wait; wait`)
		cmd.Stdin = rand.Reader
		running := client.Launch(cmd)
		client.awaitOutput("ready")
		running.Signal(syscall.SIGUSR1)
		client.awaitOutput("signalled")
		orphan, err := strconv.Atoi(strings.TrimSpace(holder.Read("shop/releases/1/orphan")))
		if err != nil {
			t.Fatal(err)
		}
		running.Kill()
		client.Until("the tree has ended", func() bool {
			_, _, lives := leftover.Lookup(orphan)
			return !lives && holder.Read("shop/releases/1/cleaned") == "TERM\n"
		})
	})
	t.Run("terminal", func(t *testing.T) { checkOneOffTerminal(t, login(t, "ci")) })
	t.Run("web page", func(t *testing.T) {
		status := statusOf(t, holder.URL(), "GET /ops/run/shop", func(r *http.Request) {
			r.SetBasicAuth("ada", "pw")
			r.Header.Set("Origin", "http://other.example")
		})
		wantRefusal(t, "a request with an origin", status, true)
	})
	t.Run("secrets and records", func(t *testing.T) {
		client := login(t, "ada")
		set := client.Command(t.Context(), slices.Concat(client.prefix, strings.Fields("secret set shop WORD"))...)
		set.Stdin = strings.NewReader("hush")
		client.Launch(set).Wait()
		status := client.Launch(client.script("test $WORD = hush")).Wait()
		if status != 0 {
			t.Errorf("status %d: the command lacks the secret", status)
		}
		for _, line := range []string{"history", "audit export"} {
			client.Until(line+" has the start and the end", func() bool {
				text := client.MustRun(append([]string{"-s", "unix://" + holder.Path("sock")}, strings.Fields(line)...)...)
				return strings.Contains(text, "test $WORD = ***") && strings.Contains(text, "ended with status 7")
			})
		}
	})
	t.Run("one line of a secret in the records", func(t *testing.T) {
		client := login(t, "ada")
		set := client.Command(t.Context(), slices.Concat(client.prefix, strings.Fields("secret set shop LINES"))...)
		set.Stdin = strings.NewReader("the-first-of-two-lines\nthe-second-of-two-lines")
		client.Launch(set).Wait()
		client.Launch(client.script("test -n the-second-of-two-lines")).Wait()
		var text string
		client.Until("the history has the command", func() bool {
			text = client.MustRun("-s", "unix://"+holder.Path("sock"), "history")
			return strings.Contains(text, "test -n ")
		})
		has(t, "the history", text, "test -n ***")
	})
	c.Stop()
}

func checkOneOffTerminal(t *testing.T, client oneOffClient) {
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	master, err := os.OpenFile("/dev/ptmx", os.O_RDWR, 0)
	if err != nil {
		t.Skip("needs pseudoterminals:", err)
	}
	defer master.Close()
	fd := int(master.Fd())
	check(unix.IoctlSetPointerInt(fd, unix.TIOCSPTLCK, 0))
	check(unix.IoctlSetWinsize(fd, unix.TIOCSWINSZ, &unix.Winsize{Row: 30, Col: 90}))
	number, err := unix.IoctlGetUint32(fd, unix.TIOCGPTN)
	check(err)
	slave, err := os.OpenFile(fmt.Sprintf("/dev/pts/%d", number), os.O_RDWR|unix.O_NOCTTY, 0)
	check(err)
	defer slave.Close()
	screen, err := os.Create(client.Path("stdout"))
	check(err)
	defer screen.Close()
	go io.Copy(screen, master)
	isRaw := func() bool {
		mode, err := unix.IoctlGetTermios(fd, unix.TCGETS)
		check(err)
		return mode.Lflag&unix.ICANON == 0
	}

	cmd := client.script(`stty size; until [ "$(stty size)" = "40 100" ]; do sleep 0.05; done
		set -m; sh -c 'echo job; exec cat'; echo suspended $?`)
	cmd.Stdin, cmd.Stdout, cmd.Stderr = slave, slave, slave
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Setctty: true}
	running := client.Launch(cmd)
	client.awaitOutput("30 90")
	client.Until("the terminal is raw", isRaw)
	check(unix.IoctlSetWinsize(fd, unix.TIOCSWINSZ, &unix.Winsize{Row: 40, Col: 100}))
	client.awaitOutput("job")
	const ctrlZ = "\x1a"
	_, err = master.WriteString(ctrlZ)
	check(err)
	client.awaitOutput(fmt.Sprint("suspended ", 128+int(syscall.SIGTSTP)))
	running.Wait()
	if isRaw() {
		t.Error("the client has left the terminal in raw mode")
	}
}

func TestRunOverTLS(t *testing.T) {
	t.Parallel()
	c := daemontest.NewCluster(t, 2)
	for i, node := range c.Nodes {
		node.Write("conf", strings.Replace(oneOffNode, "fleet=", fmt.Sprintf("identifier=node%d\nfleet=", i+1), 1))
	}
	first, second := c.Nodes[0].Host, c.Nodes[1].Host
	first.MustRun("cluster", "init", "-c", first.Path("conf"), "--yes")
	installOneOffApp(first)
	c.Start(0)
	second.MustRun("join", newJoinToken(first, 1), "-c", second.Path("conf"), "--yes")
	c.Start(1)
	together(t, c.Nodes...)
	client := newOneOffClient(t, buildOneOffClient(t))
	got := client.MustRun("-s", "https://127.0.0.1:"+second.Port, "--cacert", first.Path("pid.state/ca.crt"),
		"-u", "ci", "-p", "pw", "run", "shop:web", "--", "printenv", "ROLE")
	if got != "web\n" {
		t.Errorf("got %q, want the variable of the program", got)
	}
	c.Stop()
}

func TestRunEndsWithDaemon(t *testing.T) {
	t.Parallel()
	binary := buildOneOffClient(t)
	h := daemontest.NewHost(t)
	installOneOffApp(h)
	h.Write("conf", oneOffNode)
	d := h.Start()
	socket := "unix://" + h.Path("sock")
	start := func() (oneOffClient, *daemontest.Daemon) {
		client := newOneOffClient(t, binary, "-s", socket)
		running := client.Launch(client.script("trap 'echo cleaned; exit' TERM; sleep 1000 & echo ready; wait"))
		client.awaitOutput("ready")
		return client, running
	}
	wantFailure := func(running *daemontest.Daemon, reason string) {
		t.Helper()
		status := running.Wait()
		if status != 125 || !strings.Contains(running.Stderr(), reason) {
			t.Errorf("status %d and %q, want 125 and %q", status, running.Stderr(), reason)
		}
	}

	client, running := start()
	for range 15 {
		start()
	}
	wantFailure(client.Launch(client.script("true")), "at most 16 commands")
	client.MustRun("-s", socket, "upgrade")
	wantFailure(running, "is being upgraded")
	client.awaitOutput("cleaned")

	// The next daemon ends the commands of a killed one. Stop checks that no process is left.
	_, running = start()
	d.Kill()
	wantFailure(running, "connection was lost")
	d = h.Start()

	client, running = start()
	d.Stop()
	wantFailure(running, "is stopping")
	client.awaitOutput("cleaned")
}
