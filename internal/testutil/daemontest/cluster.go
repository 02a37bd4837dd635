package daemontest

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/wait"
)

// A Cluster is a set of hosts on the loopback interface. The test writes the configuration of each node.
type Cluster struct {
	T     testing.TB
	Nodes []*Daemon // Nodes holds the latest daemon of each host.
	// Shared runs no daemon. It holds files that all nodes use, and its Timeout bounds the waits of the
	// cluster.
	Shared *Host
}

// NewCluster returns a cluster of n nodes that have no configuration and are not started. Their ports, and so
// their identifiers, are in ascending order.
func NewCluster(t testing.TB, n int) *Cluster {
	t.Helper()
	c := &Cluster{T: t, Shared: NewHost(t)}
	for range n {
		c.Nodes = append(c.Nodes, &Daemon{Host: NewHost(t)})
	}
	slices.SortFunc(c.Nodes, func(a, b *Daemon) int { return strings.Compare(a.Port, b.Port) })
	return c
}

// List returns a value for the option supvisors_list that names the nodes node1, node2 and so on.
func (c *Cluster) List() string {
	var list []string
	for i, node := range c.Nodes {
		list = append(list, fmt.Sprintf("<node%d>127.0.0.1:%s", i+1, node.Port))
	}
	return strings.Join(list, ",")
}

// Start starts the node with index i, and waits until it has written its pid file.
func (c *Cluster) Start(i int) {
	c.T.Helper()
	c.Nodes[i] = c.Nodes[i].Start()
}

// Stop stops all nodes, one after the other.
func (c *Cluster) Stop() {
	c.T.Helper()
	for _, node := range c.Nodes {
		node.Stop()
	}
}

// Until is [wait.Until] with the cluster's test and timeout.
func (c *Cluster) Until(description string, done func() bool) {
	c.T.Helper()
	c.Shared.Until(description, done)
}

// AwaitAgreement waits until the nodes with the given indexes are in OPERATION under one Master, have no jobs, and each
// see as many nodes RUNNING as there are indexes. It returns the identifier of the Master.
func (c *Cluster) AwaitAgreement(indexes ...int) (master string) {
	c.T.Helper()
	wait.UntilNoProblem(c.T, c.Shared.Timeout, "the nodes agree", func() string {
		master = ""
		for _, i := range indexes {
			got, err := c.Nodes[i].settledMaster(len(indexes))
			if err != nil {
				return fmt.Sprintf("node%d: %v", i+1, err)
			}
			if master != "" && got != master {
				return fmt.Sprintf("node%d follows the Master %s, and others follow %s", i+1, got, master)
			}
			master = got
		}
		return ""
	})
	return master
}

// settledMaster returns the Master that the host's node follows. It fails unless the node is in OPERATION, has no jobs,
// and sees exactly wantRunning nodes RUNNING.
func (h *Host) settledMaster(wantRunning int) (string, error) {
	var view struct {
		State    string   `xmlrpc:"fsm_statename"`
		Master   string   `xmlrpc:"master_identifier"`
		Starting []string `xmlrpc:"starting_jobs"`
		Stopping []string `xmlrpc:"stopping_jobs"`
	}
	if err := h.Call(&view, "supvisors.get_supvisors_state"); err != nil {
		return "", err
	}
	if view.State != "OPERATION" || view.Master == "" || len(view.Starting)+len(view.Stopping) > 0 {
		return "", fmt.Errorf("its state is %+v", view)
	}
	var instances []struct {
		State string `xmlrpc:"statename"`
	}
	if err := h.Call(&instances, "supvisors.get_all_instances_info"); err != nil {
		return "", err
	}
	running := 0
	for _, instance := range instances {
		if instance.State == "RUNNING" {
			running++
		}
	}
	if running != wantRunning {
		return "", fmt.Errorf("it sees %d nodes RUNNING, want %d", running, wantRunning)
	}
	return view.Master, nil
}
