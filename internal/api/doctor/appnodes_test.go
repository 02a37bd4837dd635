package doctor

import (
	"testing"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/config/ini"
)

func TestAppsWithoutNode(t *testing.T) {
	pos := ini.Position{File: "shop/supvisors.conf", Line: 2}
	cfg := &config.Config{Limits: []config.NodeSelector{
		{Pos: pos, Section: "app:shop", Value: "supervisor"},
		{Pos: pos, Section: "app:shop", Value: "web"},
	}}
	node := &cluster.InstanceView{Identity: cluster.Identity{Nick: "n1"}}
	v := &cluster.View{Instances: []*cluster.InstanceView{node}}
	want(t, AppsWithoutNode(cfg, v), "error replicas shop: shop/supvisors.conf:2: "+
		"[app:shop] nodes=supervisor,web matches no known node, so it runs nowhere")
	node.Stereotypes = []string{"web"}
	want(t, AppsWithoutNode(cfg, v))
}
