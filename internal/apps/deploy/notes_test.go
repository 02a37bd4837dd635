package deploy

import (
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor"
)

func TestStopByTheClusterIsNotCalledLasting(t *testing.T) {
	view := shopView(process.Running, process.Stopped)
	view.Application("shop").Process("web").Desired = true
	view.Self = &cluster.InstanceView{}
	view.Self.Nick = "n1"
	view.Programs = []*cluster.ProgramView{{Name: process.ParseNamespec("shop:api"), Replicas: []cluster.ReplicaView{
		{Name: process.ParseNamespec("shop:api_0"), Nick: "n1"},
		{Name: process.ParseNamespec("shop:api_1"), Nick: "n1", IsStopped: true},
	}}}
	for name, want := range map[string]string{
		"shop:api_0":  "shop:api_0 was being restarted by another command",
		"shop:api_1":  "shop:api_1 was stopped on request, and stays stopped",
		"shop:web":    "shop:web was stopped on this node by the cluster",
		"shop:worker": "shop:worker was stopped on request, and stays stopped",
	} {
		skipped := supervisor.LeftAlone{Namespec: process.ParseNamespec(name), Reason: supervisor.LeftStopped}
		if got := describeSkipped(skipped, view); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestReportsAreLimited(t *testing.T) {
	names := strings.Split("abcdefghijkl", "")
	if got, want := listNames(names[:maxListed]), "a, b, c, d, e, f, g, h, i, j"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	if got, want := listNames(names), "a, b, c, d, e, f, g, h, i, j and 2 more"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	want := slices.Concat(names[:maxListed], []string{"and 2 more"})
	if got := limitLines(names); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	if got := names[maxListed]; got != "k" {
		t.Errorf("limitLines has overwritten its argument with %q", got)
	}
}
