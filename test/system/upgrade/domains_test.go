package upgrade

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/buildtest"
)

// TestDomainsWithOlderNodes takes an app from a release that ignores domain to one that serves it, and back.
func TestDomainsWithOlderNodes(t *testing.T) {
	released, current := buildRelease(t, releaseWithApps), t.TempDir()
	buildtest.Programs(t, current, "supvisors", "supervisorctl")
	ctl, daemon := filepath.Join(current, "supervisorctl"), filepath.Join(current, "supvisors")
	c := formCluster(t, released)
	for _, node := range c.Nodes {
		node.Write("conf", node.Read("conf")+"[ingress]\nhttp=none\nhttps=none\nacme=none\n")
	}
	deployWith := func(version, options string) []string {
		folder, file := c.writeApp(version), version+"/supvisors.conf"
		c.Shared.Write(file, strings.Replace(c.Shared.Read(file), "[program:web]\n", "[program:web]\n"+options+"\n", 1))
		return []string{"deploy", folder, "--soak", "0"}
	}
	running := []string{"web_0", "web_1", "worker_0", "worker_1"}

	t.Log("a version of the old release keeps running, although its options are invalid")
	c.ctl(ctl, 0, deployWith("v1", "domain=shop.*.test\nrequest_timeout=never")...)
	c.awaitApp("v1", running...)
	c.upgradeWithoutRestarts(ctl, 0, daemon)
	c.upgradeWithoutRestarts(ctl, 1, daemon)

	t.Log("the old node blocks a domain while it is up")
	deploy := deployWith("v2", "domain=http://shop.test")
	c.expect(ctl, 0, deploy, 1, "supvisors.conf:5: domain", "upgrade node3")
	c.Nodes[2].Stop()
	c.AwaitAgreement(0, 1)
	c.ctl(ctl, 0, deploy...)
	c.expect(ctl, 0, []string{"upgrade", filepath.Join(released, "supvisors")}, 1, "too old for the domain shop.test")

	t.Log("the old node returns, gets no replica, and cannot take the domain away")
	c.Start(2)
	c.AwaitAgreement(0, 1, 2)
	c.ctl(ctl, 0, "scale", "shop:web=3")
	running = append(running, "web_2")
	c.awaitApp("v2", running...)
	var onOldNode []service
	c.Nodes[2].MustCall(&onOldNode, "supervisor.getAllProcessInfo")
	if slices.ContainsFunc(onOldNode, func(s service) bool { return strings.HasPrefix(s.Name, "web") && s.PID != 0 }) {
		t.Errorf("the old node runs %v", onOldNode)
	}
	c.expect(ctl, 2, deploy, 1, "would lose its domains")

	t.Log("a rollback restores the version without domains")
	c.ctl(ctl, 2, "upgrade", daemon)
	c.AwaitAgreement(0, 1, 2)
	c.ctl(ctl, 0, "rollback", "shop", "1", "--soak", "0")
	c.awaitApp("v1", running...)
	c.Stop()
}
