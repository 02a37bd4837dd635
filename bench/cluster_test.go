package bench

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/testutil/porttest"
	"github.com/supvisors/supvisors/rpc"
)

// clusterNode is a daemon of a cluster on this machine.
type clusterNode struct {
	client   *rpc.Client
	url, dir string
	pid      int
}

// startCluster starts n nodes, each in a folder of its own and with the sections that more returns, and waits until they are in operation.
func startCluster(b *testing.B, n int, more func(i int) string) (nodes []clusterNode) {
	if _, err := os.Stat("../bin/supvisors"); err != nil {
		b.Skip("bin/supvisors is missing: make build first")
	}
	ports := porttest.Free(b, n)
	for i, port := range ports {
		node := clusterNode{url: "http://127.0.0.1:" + port, dir: b.TempDir()}
		conf := filepath.Join(node.dir, "conf")
		text := fmt.Sprintf("[supervisord]\nlogfile=%[1]s/log\npidfile=%[1]s/pid\nchildlogdir=%[1]s\n[inet_http_server]\nport=127.0.0.1:%s\n"+
			"[rpcinterface:supvisors]\nsupvisors_list=127.0.0.1:%s\nsynchro_options=LIST\n", node.dir, port, strings.Join(ports, ",127.0.0.1:"))
		cmd := exec.Command("../bin/supvisors", "-n", "-s", "-c", conf)
		client, err := rpc.NewClient(rpc.ClientConfig{URL: node.url})
		if err != nil || os.WriteFile(conf, []byte(text+more(i)), 0o600) != nil || cmd.Start() != nil {
			b.Fatal("the node cannot be started: ", err)
		}
		b.Cleanup(func() {
			cmd.Process.Signal(os.Interrupt)
			cmd.Wait()
		})
		node.client, node.pid = client, cmd.Process.Pid
		nodes = append(nodes, node)
	}
	ctx, cancel := context.WithTimeout(b.Context(), time.Minute)
	defer cancel()
	for _, node := range nodes {
		var state struct {
			Name string `xmlrpc:"fsm_statename"`
		}
		for node.client.Call(ctx, "supvisors.get_supvisors_state", &state) != nil || state.Name != "OPERATION" {
			select {
			case <-ctx.Done():
				b.Fatal("the cluster is not in operation")
			case <-time.After(20 * time.Millisecond):
			}
		}
	}
	return nodes
}
