package e2e

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/rpc"
)

// An assistant on one node gets no secret of another one: neither the value in the file, nor the older one with which the process runs.
func TestAssistantSeesNoSecrets(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 2)
	there := c.Nodes[1].Host
	there.Write("key", "old \"<value>\"\n")
	there.Write("conf", there.Read("conf")+"[program:leak]\ncommand=sh -c 'echo \"key $KEY, new-value\"; exec sleep 1000'\nsecret_env=KEY:@DIR@/key\nstartsecs=0\n")
	for i := range c.Nodes {
		c.Start(i)
	}
	c.AwaitAgreement(0, 1)
	logs := func(agent string, options ...rpc.Member) string {
		client, err := rpc.NewClient(rpc.ClientConfig{URL: "unix://" + c.Nodes[0].Path("sock"), Prepare: func(r *http.Request, _ []byte) error {
			r.Header.Set("User-Agent", agent)
			return nil
		}})
		var lines any
		if err == nil {
			defer client.Close()
			options = append(options, rpc.Member{Name: "nodes", Value: []any{"all"}})
			err = client.Call(t.Context(), "ops.logs", &lines, rpc.Map(options))
		}
		return fmt.Sprint(lines, err)
	}
	there.Until("a person reads the secret", func() bool { return strings.Contains(logs("curl"), `key old "<value>", new-value`) })
	there.Write("key", "new-value\n")
	has(t, "what an assistant reads", logs(caller.MCPAgent), "key ***, ***")
	for guess, want := range map[string]bool{"key old": false, ", new-v": false, `key \*`: true} {
		found := logs(caller.MCPAgent, rpc.Member{Name: "grep", Value: guess})
		if got := strings.Contains(found, "key ***"); got != want {
			t.Errorf("grep %q finds the line: got %t, want %t", guess, got, want)
		}
	}
	for _, node := range c.Nodes {
		node.Stop()
	}
}
