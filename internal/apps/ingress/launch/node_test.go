package launch

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/apps/ingress/control"
	"github.com/supvisors/supvisors/internal/apps/ingress/route"
	"github.com/supvisors/supvisors/internal/apps/ingress/server"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process/domain"
	"github.com/supvisors/supvisors/internal/supervisor/leftover"
	"github.com/supvisors/supvisors/internal/supervisor/supervisortest"
	"github.com/supvisors/supvisors/internal/testutil/porttest"
	"github.com/supvisors/supvisors/internal/testutil/wait"
)

// memoryCap applies to each ingress of these tests, which crashes if it needs more.
const memoryCap = 768 << 20

func TestMain(m *testing.M) {
	if len(os.Args) > 1 && os.Args[1] == control.Command {
		runtime.GOMAXPROCS(2) // With cgo, the stack of each thread counts towards the cap.
		if !hasRaceDetector() {
			limit := syscall.Rlimit{Cur: memoryCap, Max: memoryCap}
			if err := syscall.Setrlimit(syscall.RLIMIT_DATA, &limit); err != nil {
				panic(err)
			}
		}
		os.Exit(server.Main(os.Stderr))
	}
	supervisortest.Main(m, nil)
}

func hasRaceDetector() bool {
	info, ok := debug.ReadBuildInfo()
	return ok && slices.Contains(info.Settings, debug.BuildSetting{Key: "-race", Value: "true"})
}

// A testNode is a Manager with real ingress processes and one replica.
type testNode struct {
	*Manager
	t       *testing.T
	ctx     context.Context
	options config.Ingress
	dir     string
	table   *route.Table
	log     supervisortest.Text
	// A request for /hold sends to arrived, and then waits for released.
	arrived, released chan struct{}
	// requests is the sum of the replica's reports, and open its latest number of open requests.
	requests, open atomic.Int64
}

func freeAddress(t *testing.T) string { return "127.0.0.1:" + porttest.Free(t, 1)[0] }

// newNode returns a node that has no table yet.
func newNode(t *testing.T) *testNode {
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	t.Cleanup(cancel)
	n := &testNode{
		t:        t,
		ctx:      ctx,
		options:  config.Ingress{HTTP: freeAddress(t)},
		dir:      filepath.Join(t.TempDir(), strings.Repeat("long", 30)),
		arrived:  make(chan struct{}, 1),
		released: make(chan struct{}),
	}
	n.must(os.Mkdir(n.dir, 0o700))
	replica := httptest.NewServer(http.HandlerFunc(n.serveAsReplica))
	n.table = &route.Table{Node: "n1", Programs: []route.Program{{
		App:            "shop",
		Name:           "web",
		RequestTimeout: 5 * time.Minute,
		Entries:        []domain.Entry{{Name: "shop.test"}},
		Replicas: []route.Replica{
			{Name: "shop:web_0", Node: "n1", Port: replica.Listener.Addr().(*net.TCPAddr).Port, PID: 1, IsHealthy: true},
		},
	}}}
	n.openManager()
	t.Cleanup(func() {
		n.Close()
		n.openManager()
		n.Shutdown(ctx) // The context has ended, so this kills what is left.
		n.Close()
		replica.Close()
		if t.Failed() {
			t.Log(n.log.String())
		}
	})
	return n
}

func startNode(t *testing.T) *testNode {
	n := newNode(t)
	n.apply()
	return n
}

func (n *testNode) serveAsReplica(w http.ResponseWriter, r *http.Request) {
	switch r.URL.Path {
	case "/hold":
		n.arrived <- struct{}{}
		select {
		case <-n.released:
		case <-r.Context().Done():
		}
	case "/stream":
		w.Header().Set("Content-Type", "text/event-stream")
		http.NewResponseController(w).Flush()
		<-r.Context().Done()
	case "/ws":
		conn, _, _ := http.NewResponseController(w).Hijack()
		defer conn.Close()
		io.WriteString(conn, "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n")
		conn.Read(make([]byte, 1))
		return
	}
	io.WriteString(w, "ok")
}

func (n *testNode) openManager() {
	n.Manager = Open(Config{
		Spawner: supervisortest.Children(n.t),
		Log:     slog.New(slog.NewTextHandler(&n.log, nil)),
		Dir:     n.dir,
		Options: n.options,
		OnCounts: func(counts route.Counts) {
			open := 0
			for _, c := range counts.Replicas {
				n.requests.Add(int64(c.Requests))
				open += c.Open
			}
			n.open.Store(int64(open))
		},
	})
}

// apply sets the options and the table, and returns the pid of the ingress.
func (n *testNode) apply() int {
	n.t.Helper()
	n.SetOptions(n.options)
	n.SetTable(n.table)
	n.must(n.Sync(n.ctx))
	return n.Status().PID
}

func (n *testNode) must(err error) {
	n.t.Helper()
	if err != nil {
		n.t.Fatal(err)
	}
}

func (n *testNode) until(what string, isDone func() bool) {
	n.t.Helper()
	wait.Until(n.t, time.Minute, what, isDone)
}

func (n *testNode) awaitExit(pid int) {
	n.t.Helper()
	n.until("the ingress exits", func() bool {
		_, _, isAlive := leftover.Lookup(pid)
		return !isAlive
	})
}

// send sends a POST on a new connection, so that nothing repeats it.
func (n *testNode) send(address, path string) (*http.Response, error) {
	req, _ := http.NewRequestWithContext(n.ctx, http.MethodPost, "http://"+address+path, nil)
	req.Host = "shop.test"
	return (&http.Transport{DisableKeepAlives: true}).RoundTrip(req)
}

// visit returns nil if the replica has responded.
func (n *testNode) visit(address, path string) error {
	response, err := n.send(address, path)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if body, _ := io.ReadAll(response.Body); string(body) != "ok" {
		return fmt.Errorf("got %s: %s", response.Status, body)
	}
	return nil
}

// hold opens a request at the replica. release lets it end, and checks its response.
func (n *testNode) hold() (release func()) {
	result := make(chan error, 1)
	go func(address string) { result <- n.visit(address, "/hold") }(n.options.HTTP)
	select {
	case <-n.arrived:
	case err := <-result:
		n.t.Fatalf("the request did not reach the replica: %v", err)
	}
	return func() {
		n.t.Helper()
		close(n.released)
		n.must(<-result)
	}
}

func isListening(address string) bool {
	conn, err := net.Dial("tcp", address)
	if err == nil {
		conn.Close()
	}
	return err == nil
}
