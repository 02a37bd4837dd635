package upgrade

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/buildtest"
)

// TestStaticWithOlderNode checks that only an older node of the app blocks static, and that such a node never runs it.
func TestStaticWithOlderNode(t *testing.T) {
	startFromEach(t, testStaticWithOlderNode, releaseWithDomains, releaseWithApps)
}

func testStaticWithOlderNode(t *testing.T, released string) {
	current := t.TempDir()
	buildtest.Programs(t, current, "supvisors", "supervisorctl")
	ctl, daemon := filepath.Join(current, "supervisorctl"), filepath.Join(current, "supvisors")
	c := formCluster(t, released)
	for index := range 2 {
		c.ctl(ctl, index, "upgrade", daemon)
		c.AwaitAgreement(0, 1, 2)
	}
	deploy := []string{"deploy", c.writeApp("app"), "--soak", "0"}
	header, _, _ := strings.Cut(c.Shared.Read("app/supvisors.conf"), "[program:")
	const site = "[program:site]\nstatic=.\nreplicas=3\n"

	t.Log("the old node blocks the option, unless the app excludes that node")
	c.Shared.Write("app/supvisors.conf", header+site)
	c.expect(ctl, 0, deploy, 1, "static: the release of supvisors on node3", "upgrade node3")
	c.Shared.Write("app/supvisors.conf", header+"nodes=node1,node2\n"+site)
	c.expect(ctl, 2, deploy, 1, "upgrade that node")
	c.ctl(ctl, 0, deploy...)
	c.expect(ctl, 0, []string{"upgrade", filepath.Join(released, "supvisors")}, 1, "too old for static")

	t.Log("the old node returns, gets no replica, and blocks a rollback to such a version")
	c.Nodes[2].Stop()
	c.AwaitAgreement(0, 1)
	c.Shared.Write("app/supvisors.conf", header+site)
	c.ctl(ctl, 0, deploy...)
	c.ctl(ctl, 0, deploy...)
	c.Start(2)
	c.AwaitAgreement(0, 1, 2)
	c.ctl(ctl, 0, "scale", "shop:site=5")
	var onOldNode []service
	c.Nodes[2].MustCall(&onOldNode, "supervisor.getAllProcessInfo")
	if slices.ContainsFunc(onOldNode, func(s service) bool { return strings.HasPrefix(s.Name, "site") }) {
		t.Errorf("the old node has %v", onOldNode)
	}
	c.expect(ctl, 0, []string{"rollback", "shop", "--soak", "0"}, 1, "upgrade node3")
	c.Stop()
}
