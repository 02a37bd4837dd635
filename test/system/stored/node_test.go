package stored

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"net/http"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/testutil/wait"
)

// wantedStates returns the state of each process on the first node, as the user has left it.
func (c *cluster) wantedStates() map[string]string {
	changes := []struct{ since, state, names string }{
		{"0.1a", "RUNNING", "local antenna cruncher stopped pool_0"},
		{"0.1a", "STOPPED", "crasher radar started disabled suspended"},
		{"0.1b", "RUNNING", "started pool_1"},
		{"0.1b", "STOPPED", "stopped paused"},
		{"0.1b", "EXITED", "crasher"},
		{"0.1c", "RUNNING", "console"},
		{"0.1c", "STOPPED", "set_v2"},
		{"0.1d", "RUNNING", "web_0 worker_0 worker_2"},
		{"0.1d", "STOPPED", "worker_1 pages_0"},
		{"0.3", "STOPPED", "task_0"},
		{"0.6", "STOPPED", "cruncher"},
	}
	states := map[string]string{}
	for _, change := range changes {
		if !c.isAtLeast(change.since) {
			continue
		}
		for name := range strings.FieldsSeq(change.names) {
			states[name] = change.state
		}
	}
	return states
}

// checkProcesses checks the starts, stops, counts and disabled programs.
func (c *cluster) checkProcesses() {
	want := c.wantedStates()
	wait.UntilNoProblem(c.T, c.Shared.Timeout, "the processes are as the user has left them", func() string {
		var processes []struct {
			Name  string `xmlrpc:"name"`
			State string `xmlrpc:"statename"`
		}
		c.Nodes[0].MustCall(&processes, "supervisor.getAllProcessInfo")
		got := map[string]string{}
		for _, process := range processes {
			got[process.Name] = process.State
		}
		if !maps.Equal(got, want) {
			return fmt.Sprintf("got %v, want %v\n%s", got, want, c.describeApps())
		}
		return ""
	})
}

// getEdgeAPI returns the body of a successful response of the device API or the agent API. It sends the stored key.
func (c *cluster) getEdgeAPI(index int, path string) string {
	c.T.Helper()
	key := c.facts.APIKey
	if index > 0 {
		key = strings.TrimSpace(c.Nodes[index].Read(stateFolder + "/global.key"))
	}
	address := "127.0.0.1:" + c.ports[index*portsPerNode+edgePort]
	client := http.Client{Timeout: c.Shared.Timeout, Transport: &http.Transport{DisableKeepAlives: true}}
	response, err := client.Get("http://" + address + path + "?apikey=" + key)
	if err != nil {
		c.T.Fatal(err)
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil || response.StatusCode != http.StatusOK {
		c.T.Fatalf("GET %s: got %s (%v), want status 200\n%s", path, response.Status, err, body)
	}
	return string(body)
}

func (c *cluster) checkDeviceAPI() {
	c.checkContains("device", c.getEdgeAPI(0, "/v1/device"), c.facts.UUID)
	c.checkContains("proxy", c.getEdgeAPI(0, "/v1/device/host-config"), "socks5", "192.0.2.1", "1080")
}

func (c *cluster) checkAgentAPI() {
	c.checkContains("registration", c.getEdgeAPI(1, "/node"), `"name":"registered"`, `"state":"configured"`)
	c.checkContains("trusted key", c.getEdgeAPI(0, "/trust/signer.pem"), c.facts.TrustedKey)
	c.checkContains("agreements", c.getEdgeAPI(0, "/agreement"), c.facts.Agreement)
	c.checkContains("suspension", c.getEdgeAPI(0, "/service/configstate"), `"configState":"suspended"`)
	c.awaitFile("greeting", "hello\n") // The program "local" has this value from an attribute.
}

func (c *cluster) checkTokens() {
	for _, node := range c.Nodes {
		callWith := func(token, method string) error {
			return node.CallAt("http://token:"+token+"@127.0.0.1:"+node.Port, nil, method)
		}
		if err := callWith(c.facts.Token, "supervisor.getState"); err != nil {
			c.T.Errorf("login with the token: %v", err)
		}
		if callWith(c.facts.Token, "supervisor.clearLog") == nil {
			c.T.Error("the token with the role read has cleared the log")
		}
		if callWith(c.facts.RevokedToken, "supervisor.getState") == nil {
			c.T.Error("the revoked token is valid again")
		}
	}
}

// checkLogin checks the client's saved login, and so its token and the cluster's certificate authority.
func (c *cluster) checkLogin() {
	c.checkContains("secrets", c.runClient("--context", "test", "secret", "list", "shop"), "KEY")
}

// checkHistory checks the history, the crash reports and the audit log.
func (c *cluster) checkHistory() {
	until := time.Unix(c.facts.Time+1, 0).Format(time.RFC3339)
	history := c.ctl("history", "crasher", "--until", until, "-o", "json")
	c.checkContains("history", history, `"supervisor.startProcess"`, `"unexpected_exit"`, `"outcome": "exit status 3"`)
	c.checkContains("crash report", c.ctl("crashes"), "exit status 3", "last words in "+c.facts.Folder)
	c.checkContains("audit log", c.ctl("audit", "export", "--until", until), "supvisors.update_numprocs")
	c.ctl("audit", "verify")
}

// checkDrain checks that the second node is still drained.
func (c *cluster) checkDrain() {
	c.checkContains("nodes", c.ctl("nodes"), "drained")
}

// checkSet checks that the nodes can return to the first version of the set.
func (c *cluster) checkSet() {
	c.ctl("apply", "--back", "--yes", "--soak", "0")
	for _, node := range c.Nodes {
		node.MustCall(nil, "supervisor.getProcessInfo", "set_v1")
	}
}

// readTerm returns the election term that the first node has stored. Release 0.1a stored it beside the pid file.
func (c *cluster) readTerm() int {
	text := cmp.Or(c.Nodes[0].Read(stateFolder+"/term"), c.Nodes[0].Read("pid.term"))
	term, err := strconv.Atoi(strings.TrimSpace(text))
	if err != nil {
		c.T.Fatalf("election term: %v", err)
	}
	return term
}

// checkStateFiles checks that no node has found a file that it cannot use, and that the databases of 0.1 are imported.
// This also covers the files whose content no command shows.
func (c *cluster) checkStateFiles() {
	for i, node := range c.Nodes {
		for line := range strings.Lines(node.Read("log")) {
			if strings.Contains(line, " ERRO ") && strings.Contains(line, stateFolder) {
				c.T.Errorf("log of %s: %s", nodeNames[i], line)
			}
		}
		find := func(pattern string) []string {
			files, _ := filepath.Glob(filepath.Join(node.Path(stateFolder), pattern)) // The patterns are valid.
			return files
		}
		c.Until("the imported databases are removed", func() bool { return len(find("*.db")) == 0 })
		if files := find("*.damaged-*"); len(files) > 0 {
			c.T.Errorf("%s has set files aside: %v", nodeNames[i], files)
		}
	}
}
