package e2e

import (
	"errors"
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/supvisors/supvisors/rpc"
)

// TestRestartRefused has mistakes in the files of a daemon that runs. Whoever requests a restart learns of them, and all programs run on.
func TestRestartRefused(t *testing.T) {
	t.Parallel()
	p, other := newPlace(t), newPlace(t)
	occupy(t, "tcp", "127.0.0.1:"+other.port)
	occupy(t, "unix", p.path("other"))
	p.write("conf", basics+idle)
	d := p.start()
	d.logged("spawned: 'idle'", 1)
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
				os.Remove(p.path("conf"))
			} else {
				p.write("conf", strings.ReplaceAll(c.conf, "@OTHER@", other.port))
			}
			before := strings.Count(p.read("log"), "restart refused: ")
			fault, _ := errors.AsType[*rpc.Fault](d.call(nil, "supervisor.restart"))
			if fault == nil || fault.Code != rpc.CantReread || !strings.Contains(fault.Text, c.says) || strings.Contains(fault.Text, "\n") {
				t.Errorf("got %v", fault)
			}
			d.cmd.Process.Signal(syscall.SIGHUP)
			d.logged("restart refused: ", before+1)
		})
	}
	p.write("conf", basics+idle)
	if err := d.call(nil, "supervisor.restart"); err != nil {
		t.Error(err)
	}
	d.logged("spawned: 'idle'", 2)
	if n := strings.Count(p.read("log"), "stopped: idle"); n != 1 {
		t.Errorf("idle was stopped %d times", n)
	}
	d.stop()
}

// TestRestartAtAnotherAddress: the daemon itself has the port that the next start needs.
func TestRestartAtAnotherAddress(t *testing.T) {
	t.Parallel()
	p := newPlace(t)
	p.write("conf", basics)
	d := p.start()
	p.write("conf", strings.Replace(basics, "port=127.0.0.1", "port=*", 1))
	if err := d.call(nil, "supervisor.restart"); err != nil {
		t.Error(err)
	}
	d.logged("supervisord started with pid", 2)
	d.stop()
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
			p, other := newPlace(t), newPlace(t)
			occupy(t, "tcp", "127.0.0.1:"+other.port)
			p.write("later", strings.ReplaceAll(later, "@OTHER@", other.port))
			p.write("conf", basics+idle+"pre_stop=/bin/cp @DIR@/later @DIR@/conf\n")
			d := p.start()
			d.logged("spawned: 'idle'", 1)
			if err := d.call(nil, "supervisor.restart"); err != nil {
				t.Fatal(err)
			}
			d.logged("spawned: 'idle'", 2)
			has(t, "log", p.read("log"), "CRIT supervisord goes on with the configuration that it had before")
			d.stop()
		})
	}
}

// TestClusterRestartRefused has a mistake on one of two nodes: without it, half of the cluster would come back.
func TestClusterRestartRefused(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 2)
	c.start(0)
	c.start(1)
	c.agreed(0, 1)
	sound := c.nodes[1].read("conf")
	c.nodes[1].write("conf", sound+"[program:x]\n")
	fault, _ := errors.AsType[*rpc.Fault](c.nodes[0].call(nil, "supvisors.restart"))
	if fault == nil || fault.Code != rpc.CantReread || !strings.Contains(fault.Text, "node2: program section program:x does not specify a command") {
		t.Errorf("got %v", fault)
	}
	c.nodes[1].write("conf", sound)
	if err := c.nodes[0].call(nil, "supvisors.restart"); err != nil {
		t.Error(err)
	}
	for _, node := range c.nodes {
		node.logged("supervisord started with pid", 2)
		if n := strings.Count(node.read("log"), "supervisord started with pid"); n != 2 {
			t.Errorf("started %d times", n)
		}
	}
	c.agreed(0, 1)
	c.nodes[0].stop()
	c.nodes[1].stop()
}
