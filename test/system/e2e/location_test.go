package e2e

import (
	"bufio"
	"io"
	"net/http"
	"os"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/daemontest"
)

const shopRules = `<root><application name="shop"><start_sequence>1</start_sequence><programs>
<program name="db"><identifiers>node1</identifiers><start_sequence>1</start_sequence></program>
<program name="cache"><identifiers>node1</identifiers><start_sequence>1</start_sequence></program>
<program name="web"><identifiers>node2</identifiers><start_sequence>2</start_sequence></program>
</programs></application></root>`

// newShopCluster returns two nodes. The rules put shop:db and shop:cache on the first, and shop:web on the second,
// which does not have shop:cache in its configuration. Each node runs its own copy of the program "plain".
func newShopCluster(t *testing.T) *daemontest.Cluster {
	c := newCluster(t, 2)
	for i, programs := range []string{"db,web,cache", "db,web"} {
		node := c.Nodes[i]
		conf, _, _ := strings.Cut(node.Read("conf"), "[group:app]")
		conf += "[user:dba]\npassword=x\nrole=operate\nprograms=shop:db\n" +
			"[program:plain]\ncommand=sleep 1000\nstartsecs=0\n[group:shop]\nprograms=" + programs + "\n"
		for name := range strings.SplitSeq(programs, ",") {
			conf += "[program:" + name + "]\ncommand=sh -c 'echo " + name + " is up; exec sleep 1000'\n" +
				"autostart=false\nstartsecs=0\n"
		}
		node.Write("conf", conf)
		node.Write("rules.xml", shopRules)
	}
	return c
}

// pidOf returns the pid of a process on one node, or 0.
func pidOf(h *daemontest.Host, name string) int {
	h.T.Helper()
	var info struct {
		PID int `xmlrpc:"pid"`
	}
	if err := h.Call(&info, "supervisor.getProcessInfo", name); err != nil {
		h.T.Fatal(err)
	}
	return info.PID
}

func TestShellActsWhereProcessRuns(t *testing.T) {
	t.Parallel()
	control := buildControl(t)
	c := newShopCluster(t)
	c.Start(1)
	here := shell{Host: c.Nodes[1].Host, control: control}
	here.says("start shop:db", 1, "cannot determine where it runs")
	here.says("restart plain", 0, "plain: started")
	c.Start(0)
	there := c.Nodes[0].Host
	c.Until("the shop runs", func() bool { return pidOf(here.Host, "shop:web") != 0 })
	c.AwaitAgreement(0, 1)

	for _, tt := range []struct {
		line, want string
		status     int
		restartsDB bool
	}{
		{line: "restart shop:db", want: "shop:db: started", restartsDB: true},
		{line: "restart shop:*", want: "shop:cache: started", restartsDB: true},
		{line: "restart shop:[cd]*", want: "shop:cache: started", restartsDB: true},
		{line: "restart --rolling shop:*", want: "shop:web: started", restartsDB: true},
		{line: "restart --nodes all all", want: "node1 shop:db: started", restartsDB: true},
		{line: "-u dba -p x restart shop:*", want: "shop:db: started", restartsDB: true},
		{line: "restart all", want: "plain: started"},
		{line: "restart --rolling all", want: "shop:web: started"},
		{line: "restart --nodes node2 shop:db", want: "already running on node1", status: 1},
		{line: "start shop:db", want: "shop:db: ERROR (already running on node1)", status: 1},
		{line: "start_args shop:db -x", want: "already running on node1", status: 1},
		{line: "start shop:*", want: "shop:db: skipped (already running on node1)"},
		{line: "start all", want: "shop:db: skipped"},
		{line: "signal CONT shop:db", want: "shop:db: signalled"},
		{line: "signal CONT shop:*", want: "shop:cache: signalled"},
		{line: "tail shop:db", want: "db is up"},
		{line: "logs shop:db", want: "node1 shop:db | db is up"},
		{line: "logs shop:*", want: "node1 shop:cache | cache is up"},
		{line: "fg shop:db", want: "runs on node1", status: 1},
	} {
		before := pidOf(there, "shop:db")
		here.says(tt.line, tt.status, tt.want)
		if after := pidOf(there, "shop:db"); after == 0 || (after != before) != tt.restartsDB {
			t.Errorf("%s: the pid went from %d to %d, want a restart: %t", tt.line, before, after, tt.restartsDB)
		}
		if pid := pidOf(here.Host, "shop:db"); pid != 0 {
			t.Fatalf("%s: a second copy runs with pid %d", tt.line, pid)
		}
	}

	here.advises("pid shop:db", 7, "runs on node1")

	for _, action := range []string{"start", "restart", "restartall"} {
		url := "http://u:p@127.0.0.1:" + here.Port + "/index.html?processname=shop:db&action=" + action
		response, err := http.Get(url)
		if err != nil {
			t.Fatal(err)
		}
		page, _ := io.ReadAll(response.Body)
		response.Body.Close()
		if action != "restartall" {
			has(t, action, string(page), "already running on node1")
		}
		if db, web := pidOf(here.Host, "shop:db"), pidOf(here.Host, "shop:web"); db != 0 || web == 0 {
			t.Fatalf("button %s: got pids %d of db and %d of web, want only web to run", action, db, web)
		}
	}

	follow := here.command("tail", "-f", "shop:db")
	follow.Stdout = nil
	output, err := follow.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := follow.Start(); err != nil {
		t.Fatal(err)
	}
	lines := bufio.NewScanner(output)
	lines.Scan() // the banner
	if lines.Scan(); lines.Text() != "db is up" {
		t.Errorf("tail -f: got %q, want the line of node1", lines.Text())
	}
	follow.Process.Kill()
	follow.Wait()

	here.says("stop shop:*", 0, "shop:db: stopped", "shop:web: stopped")
	here.says("tail shop:db", 0, "db is up")
	here.says("start --nodes all shop:db", 1, "only once")
	if pid := pidOf(there, "shop:db"); pid != 0 {
		t.Errorf("shop:db runs with pid %d after the stop", pid)
	}
	here.says("start shop:db", 0, "shop:db: started")
	for _, node := range c.Nodes {
		node.Stop()
	}
}

func TestFollowedProcessMoves(t *testing.T) {
	t.Parallel()
	c := newShopCluster(t)
	here := shell{Host: c.Nodes[1].Host, control: buildControl(t)}
	here.Write("conf", strings.Replace(here.Read("conf"), "db is up", "db has moved", 1))
	c.Start(0)
	c.Start(1)
	c.Until("the shop runs", func() bool { return pidOf(here.Host, "shop:web") != 0 })
	c.AwaitAgreement(0, 1)
	commands := []string{"tail", "logs"}
	for _, command := range commands {
		output, err := os.Create(here.Path(command + ".out"))
		if err != nil {
			t.Fatal(err)
		}
		defer output.Close()
		follow := here.command(command, "-f", "shop:db")
		follow.Stdout = output
		if err := follow.Start(); err != nil {
			t.Fatal(err)
		}
		defer follow.Wait()
		defer follow.Process.Kill()
	}
	awaitLine := func(line string) {
		for _, command := range commands {
			c.Until(command+" shows "+line, func() bool { return strings.Contains(here.Read(command+".out"), line) })
		}
	}
	awaitLine("db is up")
	here.says("stop shop:db", 0, "shop:db: stopped")
	here.MustCall(nil, "supervisor.startProcess", "shop:db")
	awaitLine("db has moved")
	for _, node := range c.Nodes {
		node.Stop()
	}
}
