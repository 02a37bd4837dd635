package upgrade

import (
	"strings"

	"github.com/supvisors/supvisors/internal/testutil/daemontest"
)

// run runs a supervisorctl against the node with an index.
func (c cluster) run(binary string, index int, args ...string) daemontest.Result {
	c.T.Helper()
	client := *c.Nodes[index].Host
	client.Binary = binary
	return client.Run(append([]string{"-c", client.Path("conf")}, args...)...)
}

// expect calls run, and checks its exit status and parts of its output.
func (c cluster) expect(binary string, index int, args []string, wantStatus int, want ...string) {
	c.T.Helper()
	result := c.run(binary, index, args...)
	output := result.Stdout + result.Stderr
	if result.Code != wantStatus {
		c.T.Errorf("status of %q: got %d, want %d\n%s", args, result.Code, wantStatus, output)
	}
	for _, text := range want {
		if !strings.Contains(output, text) {
			c.T.Errorf("output of %q: got\n%s\nwant it to contain %q", args, output, text)
		}
	}
}
