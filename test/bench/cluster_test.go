package bench

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/testutil/daemontest"
	"github.com/supvisors/supvisors/internal/testutil/porttest"
	"github.com/supvisors/supvisors/internal/testutil/wait"
	"github.com/supvisors/supvisors/rpc"
)

// clusterNode is a daemon of a cluster on this machine.
type clusterNode struct {
	client   *rpc.Client
	url, dir string
	pid      int
	daemon   *daemontest.Daemon
}

// startCluster starts n nodes, each in a folder of its own and with the sections that more returns, and waits until they are in operation.
func startCluster(b *testing.B, n int, more func(i int) string) (nodes []clusterNode) {
	ports := porttest.Free(b, n)
	for i, port := range ports {
		h := newHost(b, builtDaemon)
		h.Port = port
		node := clusterNode{url: h.URL(), dir: h.Dir}
		text := fmt.Sprintf("[supervisord]\nlogfile=%[1]s/log\npidfile=%[1]s/pid\nchildlogdir=%[1]s\n[inet_http_server]\nport=127.0.0.1:%s\n"+
			"[rpcinterface:supvisors]\nsupvisors_list=127.0.0.1:%s\nsynchro_options=LIST\n", node.dir, port, strings.Join(ports, ",127.0.0.1:"))
		client, err := rpc.NewClient(rpc.ClientConfig{URL: node.url})
		if err != nil {
			b.Fatal(err)
		}
		d := startSilently(h, text+more(i))
		b.Cleanup(func() {
			if !d.Exited() {
				d.Stop()
			}
		})
		node.daemon = d
		node.client, node.pid = client, d.Cmd.Process.Pid
		nodes = append(nodes, node)
	}
	ctx, cancel := context.WithTimeout(b.Context(), time.Minute)
	defer cancel()
	for _, node := range nodes {
		var state struct {
			Name string `xmlrpc:"fsm_statename"`
		}
		wait.Until(b, time.Minute, "the cluster is in OPERATION", func() bool {
			return node.client.Call(ctx, "supvisors.get_supvisors_state", &state) == nil && state.Name == "OPERATION"
		})
	}
	return nodes
}
