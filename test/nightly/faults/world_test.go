package faults

import (
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/testutil/daemontest"
	"github.com/supvisors/supvisors/internal/testutil/wait"
)

// timeout bounds every wait of a test, unless its world has more.
const timeout = time.Minute

// secret is that of all clusters here.
const secret = "faults"

// plan says what a world is made of. The zero value is what most tests want.
type plan struct {
	start     int      // startsecs of app:db, with which the distribution begins
	stop      int      // milliseconds that the programs take to stop
	hosts     []string // addresses of the nodes; loopback for none
	enter     [][]string
	options   string // more lines of [rpcinterface:supvisors]
	extra     string // more sections for all nodes
	rules     string // more applications
	directory string // of the files that a node writes; that of the node for ""
}

// world is a cluster of real daemons with all processes that come of it.
type world struct {
	t       *testing.T
	timeout time.Duration // with which until waits
	daemon  string        // its file
	nodes   []*host

	mu   sync.Mutex
	want map[string]bool // what acknowledged requests have made of processes: up or not
}

// host is a node of a world.
type host struct {
	*daemontest.Daemon // The latest run of the node's daemon.

	w          *world
	name       string
	identifier string
	address    string
	live       bool // it is to take part in the cluster
}

// wanted skips a test unless it was asked for.
func wanted(t *testing.T) {
	t.Helper()
	if os.Getenv(enabled) == "" {
		t.Skip("for make nightly ONLY=faults")
	}
}

// newWorld writes the configurations of n nodes.
func newWorld(t *testing.T, n int, p plan) *world {
	t.Helper()
	wanted(t)
	w := &world{
		t:       t,
		timeout: timeout,
		daemon:  os.Getenv(daemonFile),
		want:    map[string]bool{"app:db": true, "app:web": true},
	}
	var list []string
	for i, node := range daemontest.NewCluster(t, n).Nodes {
		h := &host{Daemon: node, w: w, name: fmt.Sprintf("node%d", i+1), address: "127.0.0.1"}
		h.Timeout = timeout
		if p.hosts != nil {
			h.address, h.Wrapper = p.hosts[i], p.enter[i]
		}
		h.identifier = h.address + ":" + h.Port
		list = append(list, "<"+h.name+">"+h.identifier)
		w.nodes = append(w.nodes, h)
	}
	for _, h := range w.nodes {
		h.write("conf", configuration+p.extra, p, strings.Join(list, ","))
		h.write("rules.xml", strings.Replace(managed, "</root>", p.rules+"</root>", 1), p, "")
	}
	return w
}

const configuration = `[supervisord]
logfile=@FILES@/log
pidfile=@FILES@/pid
childlogdir=@FILES@
[unix_http_server]
file=@DIR@/sock
[inet_http_server]
port=@ADDRESS@:@PORT@
[rpcinterface:supvisors]
supvisors_list=@LIST@
rules_files=@DIR@/rules.xml
synchro_options=LIST
cluster_secret=` + secret + `
conciliation_strategy=SENICIDE
@OPTIONS@
[group:app]
programs=db,web
[group:jobs]
programs=job
[program:db]
command=@SELF@ play work @STOP@
autostart=false
startsecs=@START@
stopwaitsecs=20
[program:web]
command=@SELF@ play work @STOP@
autostart=false
startsecs=0
stopwaitsecs=20
[program:job]
command=@SELF@ play work @STOP@
process_name=job_%(process_num)d
numprocs=4
autostart=false
startsecs=0
stopwaitsecs=20
`

const managed = `<root>
<model name="any">
<identifiers>*</identifiers>
<expected_loading>10</expected_loading>
<running_failure_strategy>RESTART_PROCESS</running_failure_strategy>
</model>
<application name="app">
<start_sequence>1</start_sequence>
<starting_strategy>LESS_LOADED</starting_strategy>
<programs>
<program name="db"><reference>any</reference><start_sequence>1</start_sequence><required>true</required></program>
<program name="web"><reference>any</reference><start_sequence>2</start_sequence></program>
</programs>
</application>
<application name="jobs">
<starting_strategy>LESS_LOADED</starting_strategy>
<programs><program pattern="job_"><reference>any</reference></program></programs>
</application>
</root>
`

// write puts the facts of the node into a text and stores it.
func (h *host) write(name, text string, p plan, list string) {
	files := h.Dir
	if p.directory != "" && h == h.w.nodes[0] {
		files = p.directory
	}
	text = strings.NewReplacer("@FILES@", files, "@ADDRESS@", h.address, "@LIST@", list,
		"@OPTIONS@", p.options, "@START@", strconv.Itoa(p.start), "@STOP@", strconv.Itoa(p.stop)).Replace(text)
	h.Write(name, text)
}

func (w *world) must(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

// until waits for a condition; holds tells what it lacks, "" for nothing.
func (w *world) until(what string, holds func() string) {
	w.t.Helper()
	wait.UntilNoProblem(w.t, w.timeout, what, holds)
}

// stays checks that a condition holds, and goes on to for some time.
func (w *world) stays(d time.Duration, what string, holds func() string) {
	w.t.Helper()
	var lacks string
	if wait.Poll(d, func() bool { lacks = holds(); return lacks != "" }) {
		w.t.Fatalf("it is over that %s: %s", what, lacks)
	}
}

// boot starts nodes.
func (w *world) boot(nodes ...*host) {
	w.t.Helper()
	for _, h := range nodes {
		h.Binary = w.daemon
		h.Daemon = h.StartNoWait()
		h.live = true
	}
}

// kill ends nodes as a loss of power does.
func (w *world) kill(nodes ...*host) {
	w.t.Helper()
	for _, h := range nodes {
		h.live = false
		h.Signal(syscall.SIGKILL)
	}
	for _, h := range nodes {
		h.end()
	}
}

// end waits for the end of a node and returns its exit status.
func (h *host) end() int {
	h.w.t.Helper()
	code := h.Wait()
	h.live = false
	return code
}

// callFor is like Call with another timeout.
func (h *host) callFor(timeout time.Duration, out any, method string, args ...any) error {
	limited := *h.Host
	limited.Timeout = timeout
	return limited.Call(out, method, args...)
}

// ask requests something of a process and notes what must come of it once the answer is true.
func (h *host) ask(up bool, namespec, method string, args ...any) error {
	var ok bool
	err := h.Call(&ok, method, args...)
	if err == nil && !ok {
		err = errors.New("the answer is false")
	}
	if err == nil {
		h.w.mu.Lock()
		defer h.w.mu.Unlock()
		h.w.want[namespec] = up
	}
	return err
}

func (h *host) startJob(n int) error {
	namespec := fmt.Sprintf("jobs:job_%d", n)
	return h.ask(true, namespec, "supvisors.start_process", "LESS_LOADED", namespec, "", true)
}

func (h *host) stopJob(n int) error {
	namespec := fmt.Sprintf("jobs:job_%d", n)
	return h.ask(false, namespec, "supvisors.stop_process", namespec, true)
}

// live are the nodes that are to be in the cluster.
func (w *world) live() (nodes []*host) {
	for _, h := range w.nodes {
		if h.live {
			nodes = append(nodes, h)
		}
	}
	return nodes
}

// shut ends the world as it should be: every daemon ends well and leaves nothing behind.
func (w *world) shut() {
	w.t.Helper()
	for _, h := range w.live() {
		h.Signal(syscall.SIGTERM)
	}
	w.gone(w.live()...)
}

// gone checks that nodes end, with all that there is.
func (w *world) gone(nodes ...*host) {
	w.t.Helper()
	for _, h := range nodes {
		if code := h.end(); code != 0 {
			w.t.Errorf("exit status of %s: %d\n%s", h.name, code, h.Stderr())
		}
	}
	if left := w.processes(); len(left) > 0 {
		w.t.Errorf("processes are left: %v", left)
	}
}
