package story

import (
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/wait"
	"github.com/supvisors/supvisors/rpc"
)

// Process is a node's view of one process in the cluster.
type Process struct {
	Application string   `xmlrpc:"application_name"`
	Name        string   `xmlrpc:"process_name"`
	State       string   `xmlrpc:"statename"`
	Expected    bool     `xmlrpc:"expected_exit"`
	Identifiers []string `xmlrpc:"identifiers"` // Identifiers lists the nodes on which the process runs.
}

// Call calls an XML-RPC method on a node. The port is given as it is written in the README.
func (s *Story) Call(t *testing.T, port, method string, out any, args ...any) error {
	t.Helper()
	client, err := rpc.NewClient(rpc.ClientConfig{URL: "http://127.0.0.1:" + s.Port(port)})
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(t.Context(), defaultTimeout)
	defer cancel()
	return client.Call(ctx, method, out, args...)
}

// Await polls a condition until it holds, and fails the test after a timeout.
func (s *Story) Await(t *testing.T, description string, holds func() bool) {
	t.Helper()
	wait.Until(t, defaultTimeout, description, holds)
}

// AwaitOperation waits until the cluster is in the state OPERATION, has a Master, and has no start or stop in
// progress. The port selects the node to query, as it is written in the README.
func (s *Story) AwaitOperation(t *testing.T, port string) {
	t.Helper()
	s.Await(t, "the cluster is in OPERATION, with nothing to do", func() bool {
		var state struct {
			Name     string   `xmlrpc:"fsm_statename"`
			Master   string   `xmlrpc:"master_identifier"`
			Starting []string `xmlrpc:"starting_jobs"`
			Stopping []string `xmlrpc:"stopping_jobs"`
		}
		err := s.Call(t, port, "supvisors.get_supvisors_state", &state)
		return err == nil && state.Name == "OPERATION" && state.Master != "" &&
			len(state.Starting)+len(state.Stopping) == 0
	})
}

// Processes returns the processes of an application by name, as seen by the node with the given README port.
func (s *Story) Processes(t *testing.T, port, application string) map[string]Process {
	t.Helper()
	var all []Process
	if err := s.Call(t, port, "supvisors.get_process_info", &all, application+":*"); err != nil {
		t.Fatal(err)
	}
	found := map[string]Process{}
	for _, p := range all {
		found[p.Name] = p
	}
	return found
}

// RunningPorts returns the sorted README ports of the nodes on which processes of an application run.
func (s *Story) RunningPorts(t *testing.T, port, application string) []string {
	t.Helper()
	ports := map[string]bool{}
	for _, p := range s.Processes(t, port, application) {
		for _, identifier := range p.Identifiers {
			ports[s.readmePort(identifier)] = true
		}
	}
	var sorted []string
	for p := range ports {
		sorted = append(sorted, p)
	}
	slices.Sort(sorted)
	return sorted
}

// readmePort returns the port that the README uses for the node with the given identifier.
func (s *Story) readmePort(identifier string) string {
	_, actual, _ := strings.Cut(identifier, ":")
	for port, a := range s.ports {
		if a == actual {
			return port
		}
	}
	return identifier
}

// AwaitInOrder waits until a file of the example contains the texts in this order, starting at offset. Other
// text may come between them.
func (s *Story) AwaitInOrder(t *testing.T, path string, offset int, texts ...string) {
	t.Helper()
	missing := ""
	found := func() bool {
		rest := s.Read(path)[offset:]
		for _, missing = range texts {
			_, after, ok := strings.Cut(rest, missing)
			if !ok {
				return false
			}
			rest = after
		}
		return true
	}
	if !wait.Poll(defaultTimeout, found) {
		t.Fatalf("%q is missing or out of order in %s:\n%s", missing, path, s.Read(path)[offset:])
	}
}

// LogTime returns the timestamp of the first line in a node's log that contains text. Timestamps of different
// nodes can be compared, because all nodes run on this host.
func (s *Story) LogTime(t *testing.T, node, text string) string {
	t.Helper()
	for line := range strings.Lines(s.Read("run/" + node + ".log")) {
		if strings.Contains(line, text) {
			return line[:len("2006-01-02 15:04:05,000")]
		}
	}
	t.Fatalf("%s has not logged %q", node, text)
	return ""
}
