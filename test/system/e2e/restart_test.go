package e2e

import (
	"errors"
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/daemontest"
	"github.com/supvisors/supvisors/rpc"
)

// TestRestartRefused has mistakes in the files of a daemon that runs. Whoever requests a restart learns of them, and all programs run on.
func TestRestartRefused(t *testing.T) {
	t.Parallel()
	h, other := daemontest.NewHost(t), daemontest.NewHost(t)
	occupy(t, "tcp", "127.0.0.1:"+other.Port)
	occupy(t, "unix", h.Path("other"))
	h.Write("conf", basics+idle)
	d := h.Start()
	d.AwaitLog("spawned: 'idle'", 1)
	for _, c := range []struct{ name, conf, says string }{
		{"bad value", basics + "[program:idle]\ncommand=x\nstartsecs=soon\n", "startsecs"},
		{"folder", strings.Replace(basics, "@DIR@/log", "@DIR@/none/log", 1), "none/log"},
		{"user", basics + "[program:x]\ncommand=x\nuser=not-a-user\n", "not-a-user"},
		{"variable", basics + "[program:x]\ncommand=%(ENV_NOT_A_VARIABLE)s\n", "NOT_A_VARIABLE"},
		{"log", strings.Replace(basics, "@DIR@/log", "@DIR@", 1), "is a directory"},
		{"port", basics + "[inet_http_server:x]\nport=127.0.0.1:@OTHER@\n", "Another program is already listening"},
		{"port of REST", basics + "[rest]\nport=127.0.0.1:@OTHER@\n", "Another program is already listening"},
		{"socket", basics + "[unix_http_server:x]\nfile=@DIR@/other\n", "Another program is already listening"},
		{"certificate", strings.Replace(basics, "port=", "certfile=@DIR@/none.pem\nkeyfile=@DIR@/none.pem\nport=", 1), "none.pem"},
		{"cluster", basics + "[rpcinterface:supvisors]\nsupvisors_list=192.0.2.1:1\n", "supvisors_list"},
		{"no file", "", "could not find config file"},
	} {
		t.Run(c.name, func(t *testing.T) {
			if c.conf == "" {
				os.Remove(h.Path("conf"))
			} else {
				h.Write("conf", strings.ReplaceAll(c.conf, "@OTHER@", other.Port))
			}
			before := strings.Count(h.Read("log"), "restart refused: ")
			fault, _ := errors.AsType[*rpc.Fault](d.Call(nil, "supervisor.restart"))
			if fault == nil || fault.Code != rpc.CantReread || !strings.Contains(fault.Text, c.says) || strings.Contains(fault.Text, "\n") {
				t.Errorf("got %v", fault)
			}
			d.Cmd.Process.Signal(syscall.SIGHUP)
			d.AwaitLog("restart refused: ", before+1)
		})
	}
	h.Write("conf", basics+idle)
	if err := d.Call(nil, "supervisor.restart"); err != nil {
		t.Error(err)
	}
	d.AwaitLog("spawned: 'idle'", 2)
	if n := strings.Count(h.Read("log"), "stopped: idle"); n != 1 {
		t.Errorf("idle was stopped %d times", n)
	}
	d.Stop()
}

// TestRestartAtAnotherAddress: the daemon itself has the port that the next start needs.
func TestRestartAtAnotherAddress(t *testing.T) {
	t.Parallel()
	h := daemontest.NewHost(t)
	h.Write("conf", basics)
	d := h.Start()
	h.Write("conf", strings.Replace(basics, "port=127.0.0.1", "port=*", 1))
	if err := d.Call(nil, "supervisor.restart"); err != nil {
		t.Error(err)
	}
	d.AwaitLog("supervisord started with pid", 2)
	d.Stop()
}

// TestRestartOnFormerConfiguration has a file become wrong when the restart has begun.
func TestRestartOnFormerConfiguration(t *testing.T) {
	t.Parallel()
	for name, later := range map[string]string{
		"bad value": basics + "[program:idle]\ncommand=x\nstartsecs=soon\n",
		"port":      basics + "[inet_http_server:x]\nport=127.0.0.1:@OTHER@\n",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			h, other := daemontest.NewHost(t), daemontest.NewHost(t)
			occupy(t, "tcp", "127.0.0.1:"+other.Port)
			h.Write("later", strings.ReplaceAll(later, "@OTHER@", other.Port))
			h.Write("conf", basics+idle+"pre_stop=/bin/cp @DIR@/later @DIR@/conf\n")
			d := h.Start()
			d.AwaitLog("spawned: 'idle'", 1)
			if err := d.Call(nil, "supervisor.restart"); err != nil {
				t.Fatal(err)
			}
			d.AwaitLog("spawned: 'idle'", 2)
			has(t, "log", h.Read("log"), "CRIT supervisord keeps its previous configuration")
			d.Stop()
		})
	}
}

// TestClusterRestartRefused has a mistake on one of two nodes: without it, half of the cluster would come back.
func TestClusterRestartRefused(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 2)
	c.Start(0)
	c.Start(1)
	c.AwaitAgreement(0, 1)
	sound := c.Nodes[1].Read("conf")
	c.Nodes[1].Write("conf", sound+"[program:x]\n")
	fault, _ := errors.AsType[*rpc.Fault](c.Nodes[0].Call(nil, "supvisors.restart"))
	if fault == nil || fault.Code != rpc.CantReread || !strings.Contains(fault.Text, "node2: program section program:x does not specify a command") {
		t.Errorf("got %v", fault)
	}
	c.Nodes[1].Write("conf", sound)
	if err := c.Nodes[0].Call(nil, "supvisors.restart"); err != nil {
		t.Error(err)
	}
	for _, node := range c.Nodes {
		node.AwaitLog("supervisord started with pid", 2)
		if n := strings.Count(node.Read("log"), "supervisord started with pid"); n != 2 {
			t.Errorf("started %d times", n)
		}
	}
	c.AwaitAgreement(0, 1)
	c.Nodes[0].Stop()
	c.Nodes[1].Stop()
}
