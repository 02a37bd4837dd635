package upgrade

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/buildtest"
)

// TestOlderNodeBlocksWhatItLacks sends versions that node3 cannot run through a new node, and through node3 itself.
func TestOlderNodeBlocksWhatItLacks(t *testing.T) {
	released, current := buildRelease(t, releaseWithApps), t.TempDir()
	buildtest.Programs(t, current, "supvisors", "supervisorctl")
	ctl, daemon := filepath.Join(current, "supervisorctl"), filepath.Join(current, "supvisors")
	c := formCluster(t, released)
	deploy := []string{"deploy", c.writeApp("app"), "--soak", "0"}
	c.ctl(ctl, 0, deploy...)
	for index := range 2 {
		c.ctl(ctl, index, "upgrade", daemon)
		c.AwaitAgreement(0, 1, 2)
	}
	text := c.Shared.Read("app/supvisors.conf")
	c.Shared.Write("app/supvisors.conf", strings.Replace(text, "\n", "\ndisposable=var/\n", 1))
	c.expect(ctl, 0, deploy, 0, "node3: this older release of supvisors still prunes")
	for _, option := range []string{"shell=true", "after=ls %(shared)s", "shared=db"} {
		c.Shared.Write("app/supvisors.conf", strings.Replace(text, "\n", "\n"+option+"\n", 1))
		for _, index := range []int{0, 2} {
			c.expect(ctl, index, deploy, 1, "supvisors.conf:2", "upgrade node3")
		}
	}

	if err := os.Mkdir(c.Shared.Path("set"), 0o755); err != nil {
		t.Fatal(err)
	}
	const set = "[program:extra]\ncommand=sleep 100000\nshell=true\n"
	apply := []string{"apply", c.Shared.Path("set"), "--yes", "--soak", "0"}
	c.Shared.Write("set/extra.conf", set)
	c.expect(ctl, 0, apply, 1, "extra.conf:3", "upgrade node3")
	c.Shared.Write("set/extra.conf", set+"nodes=node1\n")
	c.ctl(ctl, 0, apply...)

	c.ctl(ctl, 2, "upgrade", daemon)
	c.AwaitAgreement(0, 1, 2)
	c.ctl(ctl, 0, deploy...)
	c.Stop()
}
