package ctl

import (
	"testing"

	"github.com/supvisors/supvisors/internal/api/ops"
)

func TestNodesShowsWhatIsUnknown(t *testing.T) {
	type members = map[string]any
	server := newFake(t, members{
		"supervisor.getVersion": apiVersion,
		"ops.nodes": []ops.Node{
			{Name: "n4", State: "UNKNOWN", Reason: "it does not respond"},
			{
				Name: "n1", State: "RUNNING", IsMaster: true, IsDrained: true, Replicas: new(1),
				HostInfo: ops.HostInfo{Version: "0.0.9", Commit: "1a2b3c4d5e"},
			},
			{Name: "n2", State: "STOPPED", Reason: "it is lost"},
		},
	})
	const want = `NODE  STATE    VERSION        REPLICAS  FREE-MEMORY  FREE-DISK
n1    RUNNING  0.0.9+1a2b3c4  1         ?            ?          Master, drained
n2    STOPPED  ?              ?         ?            ?          it is lost
n4    UNKNOWN  ?              ?         ?            ?          it does not respond
`
	if r := runWith(t, "", "-s", server.url, "nodes"); r.out != want || r.exit != 0 {
		t.Errorf("got %+v, want\n%s", r, want)
	}
}
