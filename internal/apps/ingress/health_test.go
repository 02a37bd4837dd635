package ingress

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/supvisors/supvisors/internal/apps/ingress/route"
	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/process/domain"
)

var shopWeb = process.Namespec{Group: "shop", Process: "web"}

// threeNodes returns the view of n1 while n2 runs the only replica of shop:web. All nodes reach each other.
func threeNodes() clusterState {
	c := shopCluster(rollout.Done, 1, 1)
	c.Instances = append(c.Instances, &cluster.InstanceView{
		Identity: cluster.Identity{Identifier: "n3", Nick: "n3"},
		State:    cluster.InstanceRunning,
		Ingress:  &cluster.IngressReport{},
	})
	for _, node := range c.Instances {
		node.Modes.Instances = map[string]cluster.InstanceState{
			"n1": cluster.InstanceRunning, "n2": cluster.InstanceRunning, "n3": cluster.InstanceRunning,
		}
	}
	return c
}

func describeHealth(table route.Table) string {
	return fmt.Sprint(table.UnservedNames, table.IsDrained)
}

func TestHealthAddress(t *testing.T) {
	const up, down = "[] false", "[shop.test] true"
	for name, tt := range map[string]struct {
		lost          []string
		isReported    bool
		atOnce, later string
	}{
		"all links work":                 {atOnce: up, later: up},
		"another link is cut":            {isReported: true, atOnce: up, later: up},
		"the holder is lost to all":      {lost: []string{"n2"}, atOnce: up, later: up},
		"the link to the holder is cut":  {lost: []string{"n2"}, isReported: true, atOnce: up, later: down},
		"the node reaches only itself":   {lost: []string{"n2", "n3"}, atOnce: down, later: down},
		"the node reaches only a holder": {lost: []string{"n3"}, isReported: true, atOnce: up, later: up},
	} {
		synctest.Test(t, func(t *testing.T) {
			c := threeNodes()
			for _, identifier := range tt.lost {
				c.Instance(identifier).State = cluster.InstanceStopped
			}
			if tt.isReported {
				c.Instance("n3").Ingress.BehindCut = []process.Namespec{shopWeb}
			}
			var b tableBuilder
			if got := describeHealth(b.build(c, shopNode{})); got != tt.atOnce {
				t.Errorf("%s: the health is %q at first, want %q", name, got, tt.atOnce)
			}
			if end := b.expiry(); !end.IsZero() {
				time.Sleep(time.Until(end))
			}
			if got := describeHealth(b.build(c, shopNode{})); got != tt.later {
				t.Errorf("%s: the health is %q after the grace period, want %q", name, got, tt.later)
			}
		})
	}
}

func TestNodeStaysUpForAppThatItServes(t *testing.T) {
	c := threeNodes()
	c.Instances[1].State = cluster.InstanceStopped
	c.Instances[2].State = cluster.InstanceStopped
	table := route.Table{Programs: []route.Program{
		{App: "shop", Entries: []domain.Entry{{Name: "shop.test"}}, Replicas: []route.Replica{{Node: "n2"}}},
		{App: "blog", Entries: []domain.Entry{{Name: "blog.test"}}, Replicas: []route.Replica{{Node: "n1"}}},
	}}
	new(health).update(&table, c, time.Now())
	if got, want := describeHealth(table), "[shop.test] false"; got != want {
		t.Errorf("the health is %q, want %q", got, want)
	}
}

func TestNodeReportsProgramsBehindCut(t *testing.T) {
	c := threeNodes()
	if got := c.programsBehindCut(&peerLinks{}); got != nil {
		t.Errorf("while all links work, the node reports %v", got)
	}
	c.Instance("n3").Modes.Instances["n2"] = cluster.InstanceStopped
	if got := c.programsBehindCut(&peerLinks{}); !slices.Equal(got, []process.Namespec{shopWeb}) {
		t.Errorf("after n3 has lost n2, the node reports %v", got)
	}
	c.Instance("n2").State = cluster.InstanceStopped
	if got := c.programsBehindCut(&peerLinks{}); got != nil {
		t.Errorf("after all have lost n2, the node reports %v", got)
	}
}
