package e2e

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/testutil/daemontest"
	"github.com/supvisors/supvisors/internal/testutil/ptytest"
)

// frontEnd runs a verb on a process of one node, and returns when isDone reports the effect.
type frontEnd func(s shell, d *daemontest.Daemon, verb, name string, isDone func() bool)

var frontEnds = map[string]frontEnd{
	"client": func(s shell, _ *daemontest.Daemon, verb, name string, _ func() bool) {
		s.says(verb+" --nodes node1 "+name, 0, "node1 "+name)
	},
	"top": actInTop,
	"MCP": actAsAssistant,
	"REST": func(s shell, d *daemontest.Daemon, verb, name string, _ func() bool) {
		path := "ops/" + verb + "?nodes=node1&names=" + name
		if got := newPage(d).do("GET", path, ""); got.code != http.StatusMethodNotAllowed {
			s.T.Errorf("GET %s: got status %d, want 405", path, got.code)
		}
		has(s.T, path, strings.ReplaceAll(newPage(d).do("POST", path, "").text, " ", ""), `"ok":true`)
	},
	"Supervisor's page": func(s shell, d *daemontest.Daemon, verb, name string, _ func() bool) {
		link := "index.html?processname=" + name + "&action=" + verb
		has(s.T, link, newPage(d).do("GET", link, "", "Sec-Fetch-Site", "same-origin").head.Get("Location"), "=Process")
	},
	"dashboard": func(_ shell, d *daemontest.Daemon, verb, name string, _ func() bool) {
		pressButton(d, verb, name, "node1")
	},
}

func actInTop(s shell, _ *daemontest.Daemon, verb, name string, isDone func() bool) {
	keyboard, terminal := ptytest.Open(s.T.(*testing.T))
	defer terminal.Close()
	cmd := s.command("top", "--nodes", "node1")
	go io.Copy(cmd.Stdout, keyboard)
	cmd.Stdin, cmd.Stdout, cmd.Env = terminal, terminal, append(os.Environ(), "TERM=xterm")
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Setctty: true}
	if err := cmd.Start(); err != nil {
		s.T.Fatal(err)
	}
	defer cmd.Wait()
	defer cmd.Process.Kill()
	s.Until("top shows the processes", func() bool { return strings.Contains(s.Read("shell"), "RUNNING") })
	// The restart of a stopped process starts it.
	fmt.Fprintf(keyboard, "\\%s\r%sy", name, map[string]string{"stop": "k", "start": "r", "restart": "r"}[verb])
	s.Until("top has acted on "+name, isDone)
}

func actAsAssistant(s shell, _ *daemontest.Daemon, verb, name string, _ func() bool) {
	cmd := s.command("mcp", "--allow-actions")
	cmd.Stdout = nil
	input, inputErr := cmd.StdinPipe()
	output, outputErr := cmd.StdoutPipe()
	if err := errors.Join(inputErr, outputErr, cmd.Start()); err != nil {
		s.T.Fatal(err)
	}
	defer cmd.Wait()
	defer input.Close()
	replies := bufio.NewScanner(output)
	fmt.Fprintln(input, `{"jsonrpc":"2.0","id":0,"method":"initialize","params":{"protocolVersion":"2025-06-18",`+
		`"capabilities":{},"clientInfo":{"name":"test","version":"1"}}}`)
	replies.Scan()
	fmt.Fprintln(input, `{"jsonrpc":"2.0","method":"notifications/initialized"}`)
	fmt.Fprintf(input, `{"jsonrpc":"2.0","id":1,"method":"tools/call","params":{"name":%q,`+
		`"arguments":{"names":[%q],"nodes":"node1"}}}`+"\n", verb, name)
	for replies.Scan() && !strings.Contains(replies.Text(), `"id":1`) {
	}
	if got := replies.Text(); !strings.Contains(got, name) || strings.Contains(got, `"isError":true`) {
		s.T.Errorf("%s %s: got %s, want success", verb, name, got)
	}
}

// TestFrontEnds checks that every front end has the same effect on every kind of process, and none on another node.
func TestFrontEnds(t *testing.T) {
	t.Parallel()
	const idle = "\ncommand=sleep 1000\nstartsecs=0\n"
	c := newShopCluster(t)
	for i, node := range c.Nodes {
		conf := node.Read("conf") + "[program:agent]\nreplicas=all" + idle + "[program:report]\nschedule=0 3 29 2 *" + idle
		if i == 0 {
			conf += "[program:worker]\nreplicas=1" + idle
		}
		node.Write("conf", conf)
		c.Start(i)
	}
	defer c.Stop()
	c.AwaitAgreement(0, 1)
	d, other := c.Nodes[0], c.Nodes[1].Host
	awaitRunningCount(d, 3)
	c.Until("the shop runs", func() bool { return pidOf(other, "shop:web") != 0 })
	s := shell{Host: d.Host, control: buildControl(t)}
	s.says("start report", 0, "report: started")
	otherPIDs := func() [4]int {
		return [4]int{pidOf(other, "plain"), pidOf(other, "shop:db"), pidOf(other, "agent"), pidOf(other, "report")}
	}
	untouched := otherPIDs()
	for label, act := range frontEnds {
		for kind, name := range map[string]string{
			"plain process": "plain", "managed process": "shop:db", "replica": "worker:worker_0",
			"process of replicas=all": "agent", "job": "report",
		} {
			for _, verb := range []string{"restart", "stop", "start"} {
				step, before := fmt.Sprintf("%s of a %s by %s", verb, kind, label), pidOf(d.Host, name)
				isDone := func() bool {
					var info ops.ProcessInfo
					d.MustCall(&info, "supervisor.getProcessInfo", name)
					if verb == "stop" {
						return info.StateName == "STOPPED"
					}
					return info.StateName == "RUNNING" && info.PID != before
				}
				act(s, d, verb, name, isDone)
				if !isDone() {
					t.Fatalf("the %s has returned without its effect", step)
				}
				if got := otherPIDs(); got != untouched {
					t.Fatalf("after the %s, node2 has the PIDs %v, want %v", step, got, untouched)
				}
			}
		}
	}
}

// TestRestartOutlivesClient kills the client after it has printed the first step of a restart.
func TestRestartOutlivesClient(t *testing.T) {
	t.Parallel()
	s := shell{Host: daemontest.NewHost(t), control: buildControl(t)}
	s.Write("slow", "trap 'until [ -e release ]; do sleep 0.1; done; exit' TERM\necho ready\nwhile sleep 0.1; do :; done\n")
	s.Write("conf", basics+"[program:quick]\ncommand=sleep 1000\nstartsecs=0\nautostart=false\n"+
		"[program:slow]\ncommand=sh slow\ndirectory=@DIR@\nready_check=log:ready\nstopwaitsecs=600\nautostart=false\n")
	defer s.Start().Stop()
	s.says("start quick slow", 0)
	before := pidOf(s.Host, "slow")
	client := s.command("restart", "quick", "slow")
	if err := client.Start(); err != nil {
		t.Fatal(err)
	}
	s.Until("the client prints the first stop", func() bool { return s.Read("shell") == "quick: stopped\n" })
	client.Process.Kill()
	client.Wait()
	s.Write("release", "")
	s.Until("both processes run again", func() bool {
		slow := pidOf(s.Host, "slow")
		return pidOf(s.Host, "quick") != 0 && slow != 0 && slow != before
	})
}

func TestRestartAllRecordsNoSecondCopy(t *testing.T) {
	t.Parallel()
	c := newShopCluster(t)
	for i, node := range c.Nodes {
		node.Write("conf", strings.Replace(node.Read("conf"), "[supervisord]\n", "[supervisord]\nrestore_state=true\n", 1))
		c.Start(i)
	}
	defer c.Stop()
	c.AwaitAgreement(0, 1)
	d := c.Nodes[1]
	c.Until("the shop runs", func() bool { return pidOf(d.Host, "shop:web") != 0 })
	d.MustCall(nil, ops.Restart.Method(), ops.Request{Names: []string{"all"}})
	var names []string
	d.MustCall(&names, "ops.getBeginningProcesses")
	if slices.Contains(names, "shop:db") || !slices.Contains(names, "plain") {
		t.Errorf("node2 would start %q after a reboot, want plain but not shop:db, which runs on node1", names)
	}
}
