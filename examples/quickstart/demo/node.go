package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"

	"github.com/supvisors/supvisors/rpc"
)

// demoNode is one supvisors daemon.
type demoNode struct {
	name       string
	url        string
	shopURL    string // shopURL is the address of the shop at the ingress of this node.
	configFile string
	logFile    string
	client     *rpc.Client
	cmd        *exec.Cmd
	exited     chan struct{}
}

// serverURL extracts the URL of a node from its configuration file.
var serverURL = regexp.MustCompile(`(?m)^serverurl=(\S+)$`)

// ingressPort extracts the HTTP port of a node's ingress from its configuration file.
var ingressPort = regexp.MustCompile(`(?m)^http=\S*:(\d+)$`)

// readNodes reads the files of the three nodes, but does not start them.
func readNodes(bin, dir string) ([]*demoNode, error) {
	var nodes []*demoNode
	for i := 1; i <= 3; i++ {
		n, err := readNode(bin, dir, i)
		if err != nil {
			return nil, err
		}
		nodes = append(nodes, n)
	}
	return nodes, nil
}

func readNode(bin, dir string, i int) (*demoNode, error) {
	n := &demoNode{name: fmt.Sprintf("node%d", i), exited: make(chan struct{})}
	n.configFile = filepath.Join(dir, n.name+".conf")
	n.logFile = filepath.Join(dir, "run", n.name+".log")
	text, err := os.ReadFile(n.configFile)
	if err != nil {
		return nil, err
	}
	match := serverURL.FindSubmatch(text)
	if match == nil {
		return nil, fmt.Errorf("%s: no serverurl", n.configFile)
	}
	n.url = string(match[1])
	match = ingressPort.FindSubmatch(text)
	if match == nil {
		return nil, fmt.Errorf("%s: the option http is missing from [ingress]", n.configFile)
	}
	n.shopURL = fmt.Sprintf("http://localhost:%s/", match[1])
	shopPath, err := filepath.Abs(filepath.Join(dir, "run", n.name+".shop"))
	if err != nil {
		return nil, err
	}
	n.cmd = exec.Command(filepath.Join(bin, "supvisors"), "-n", "-s", "-c", n.configFile)
	n.cmd.Env = append(os.Environ(), "SHOP_PATH="+shopPath)
	n.cmd.Stdout = os.Stdout
	n.cmd.Stderr = os.Stderr
	// A separate process group keeps Ctrl-C from reaching the node. The demo stops the nodes itself.
	n.cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	n.client, err = rpc.NewClient(rpc.ClientConfig{URL: withLogin(n.url)})
	return n, err
}

// withLogin adds the user and the password of the demo to a URL.
func withLogin(url string) string { return strings.Replace(url, "//", "//demo:demo@", 1) }

func (n *demoNode) start() error {
	if err := n.cmd.Start(); err != nil {
		return err
	}
	fmt.Printf("%s: pid %d, %s\n", n.name, n.cmd.Process.Pid, n.url)
	go func() {
		n.cmd.Wait() // The node's log shows why it exited.
		close(n.exited)
	}()
	return nil
}

// identifier returns the name that the API uses for the node.
func (n *demoNode) identifier() string { return strings.TrimPrefix(n.url, "http://") }

// isRunning reports whether the node was started and has not exited.
func (n *demoNode) isRunning() bool {
	select {
	case <-n.exited:
		return false
	default:
		return n.cmd.Process != nil
	}
}

func runningNodes(nodes []*demoNode) []*demoNode {
	return slices.DeleteFunc(slices.Clone(nodes), func(n *demoNode) bool { return !n.isRunning() })
}

// findNodes returns the nodes that have one of the identifiers.
func findNodes(nodes []*demoNode, identifiers ...string) []*demoNode {
	return slices.DeleteFunc(slices.Clone(nodes), func(n *demoNode) bool {
		return !slices.Contains(identifiers, n.identifier())
	})
}
