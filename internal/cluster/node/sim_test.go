// The files sim*_test.go simulate a site of three daemons in one process and in virtual time. Clients call the real RPC
// methods, which reach package control, the Supervisor and the cluster's core. Only the network (simnet_test.go) and
// the programs (simkernel_test.go) are simulated, and all hosts share one clock.
//
// simstops_test.go has the table of how long a stop lasts, and simraces_test.go lets commands race.

package node_test

import (
	"context"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/cluster/node"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/rpc"
)

var showsTranscripts = flag.Bool("transcripts", false, "log what happens on the simulated sites")

// daemonConfig takes the host's nick, its port, and the value of restore_state.
const daemonConfig = `
[supervisord]
identifier=%s
logfile=/dev/null
pidfile=%%(here)s/pid
childlogdir=%%(here)s
state_dir=%%(here)s/state
restore_state=%[3]t

[inet_http_server]
port=127.0.0.1:%[2]d

[rpcinterface:supvisors]
supervisor.rpcinterface_factory=supvisors.plugin:make_supvisors_rpcinterface
supvisors_list=<n1>127.0.0.1:9001,<n2>127.0.0.1:9002,<n3>127.0.0.1:9003
cluster_secret=the-secret-of-the-simulated-site
synchro_options=LIST,TIMEOUT
synchro_timeout=15
rules_files=%%(here)s/rules.xml
stats_enabled=false
`

// siteConfig describes what runs on a site.
type siteConfig struct {
	// programs has the sections of all hosts, and firstPrograms those that only n1 has.
	programs, firstPrograms string
	rules                   string
	restoresState           bool
}

// site is a cluster of the hosts n1, n2 and n3.
type site struct {
	t         *testing.T
	hosts     []*host
	network   network
	processes processTable
	begin     time.Time

	mu         sync.Mutex
	transcript strings.Builder
}

// simulate calls play in a synctest bubble, with a site whose hosts are all off.
func simulate(t *testing.T, cfg siteConfig, play func(*site)) {
	dir, err := os.MkdirTemp("/dev/shm", "site") // The daemons sync many files, which is slow on a disk.
	if err != nil {
		dir = t.TempDir()
	}
	defer os.RemoveAll(dir)
	// One processor makes the order of simultaneous events vary less, and takes less processor time.
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	synctest.Test(t, func(t *testing.T) {
		s := &site{t: t, begin: time.Now()}
		for i, ownPrograms := range []string{cfg.firstPrograms, "", ""} {
			h := &host{site: s, nick: fmt.Sprint("n", i+1), port: 9001 + i}
			h.dir = filepath.Join(dir, h.nick)
			text := fmt.Sprintf(daemonConfig, h.nick, h.port, cfg.restoresState) + cfg.programs + ownPrograms
			s.must(os.Mkdir(h.dir, 0o700))
			s.must(os.WriteFile(h.path("supervisord.conf"), []byte(text), 0o600))
			s.must(os.WriteFile(h.path("rules.xml"), []byte(cfg.rules), 0o600))
			s.hosts = append(s.hosts, h)
		}
		play(s)
		s.shutDown()
		if transcript := s.readTranscript(); strings.Contains(transcript, "method panicked") {
			t.Errorf("a method has panicked:\n%s", transcript)
		}
		time.Sleep(time.Minute) // The bubble must outlast the goroutines that wait for a timeout.
	})
}

// must panics on an error, because t.Fatal would leave daemons in the bubble, whose deadlock hides the message.
func (s *site) must(err error) {
	if err != nil {
		panic(fmt.Sprintf("%s: %v\n%s", s.t.Name(), err, s.readTranscript()))
	}
}

func (s *site) readTranscript() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.transcript.String()
}

// shutDown shuts down all hosts at once.
func (s *site) shutDown() {
	var all sync.WaitGroup
	for _, h := range s.hosts {
		all.Go(h.shutDown)
	}
	all.Wait()
}

// host is a machine with its files.
type host struct {
	site *site
	nick string
	port int
	dir  string
	// daemon is nil while the host is off.
	daemon *daemon
}

func (h *host) path(name string) string { return filepath.Join(h.dir, name) }

// logf adds a line to the transcript.
func (h *host) logf(format string, args ...any) {
	s := h.site
	s.mu.Lock()
	defer s.mu.Unlock()
	fmt.Fprintf(&s.transcript, "%8.3f %s: %s\n", time.Since(s.begin).Seconds(), h.nick, fmt.Sprintf(format, args...))
}

// daemonLog copies the log of a daemon to the transcript.
type daemonLog struct{ host *host }

func (l daemonLog) Write(line []byte) (int, error) {
	l.host.logf("    %s", strings.TrimSpace(string(line)))
	return len(line), nil
}

func (h *host) boot() { h.daemon = startDaemon(h) }

func (h *host) shutDown() {
	if h.daemon != nil {
		h.daemon.shutDown()
		h.daemon = nil
	}
}

// cutPower simulates a power failure. Goroutines cannot be killed, so cutPower copies the state folder, disconnects the
// daemon, shuts it down, and restores the copy.
func (h *host) cutPower() {
	synctest.Wait()
	h.logf("the daemon is killed")
	h.site.must(os.CopyFS(h.path("crashed"), os.DirFS(h.path("state"))))
	h.site.must(os.Chmod(h.path("crashed"), 0o700))
	h.daemon.port.kill()
	h.shutDown()
	h.site.must(os.RemoveAll(h.path("state")))
	h.site.must(os.Rename(h.path("crashed"), h.path("state")))
}

// call calls an RPC method as a client of the host's daemon. It stores the result in out, unless that is nil.
func (h *host) call(method string, out any, args ...any) error {
	ctx, cancel := context.WithTimeout(caller.With(context.Background(), caller.Caller{API: caller.XMLRPC}), time.Hour)
	defer cancel()
	params, err := node.NormalizeValue(args)
	h.site.must(err)
	value, err := h.daemon.table.Call(ctx, method, params.([]any))
	if err != nil || out == nil {
		return err
	}
	value, err = node.NormalizeValue(value)
	h.site.must(err)
	return rpc.Assign(out, value)
}

// control sends the request that supervisorctl sends for a start, stop or restart. It returns an error unless the
// daemon reports success.
func (h *host) control(verb ops.Verb, nodes []string, names ...string) error {
	var report ops.Report
	err := h.call(verb.Method(), &report, ops.Request{Names: names, Nodes: nodes, UsesMaster: true})
	for _, e := range report.Events {
		h.logf("the client reads: %s %s: status %d %s", e.Verb, e.Name, e.Status, e.Text)
	}
	if err == nil && !report.OK {
		return fmt.Errorf("%s has failed: %+v", verb.Method(), report)
	}
	return err
}
