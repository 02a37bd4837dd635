package upgrade

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/buildtest"
)

// uploadsConfig is completed with a user. The program writes a file on each node on which it runs.
const uploadsConfig = `[app:shop]
path=%%(ENV_NODE_DIR)s/shop
user=%d
shared=uploads/
[program:web]
command=/bin/sh -c "date >uploads/photo && exec sleep 100000"
startsecs=0
`

// TestStoredAppBecomesStickyAtItsNextDeploy checks that an app with a shared folder keeps failing over after the upgrade,
// and that doctor names the files that it has left.
func TestStoredAppBecomesStickyAtItsNextDeploy(t *testing.T) {
	released := buildRelease(t, previousRelease)
	current := t.TempDir()
	buildtest.Programs(t, current, "supvisors", "supervisorctl")
	oldCtl, newCtl := filepath.Join(released, "supervisorctl"), filepath.Join(current, "supervisorctl")

	c := formCluster(t, released)
	folder := c.writeApp("v1")
	c.Shared.Write("v1/supvisors.conf", fmt.Sprintf(uploadsConfig, os.Getuid()))
	c.remote(oldCtl, "deploy", folder, "--soak", "0")
	home := -1
	c.Until("the app has written its file", func() bool {
		home = slices.IndexFunc([]int{0, 1, 2}, func(i int) bool {
			_, err := os.Stat(c.Nodes[i].Path("shop/shared/uploads/photo"))
			return err == nil
		})
		return home >= 0
	})
	for i := range c.Nodes {
		c.ctl(oldCtl, i, "upgrade", filepath.Join(current, "supvisors"))
		c.AwaitAgreement(0, 1, 2)
	}
	c.expect(newCtl, 0, []string{"data", "shop"}, 0, "not sticky")

	t.Log("the stored version fails over")
	c.Nodes[home].Stop()
	others := slices.Delete([]int{0, 1, 2}, home, home+1)
	c.AwaitAgreement(others...)
	c.Until("doctor names the node with the file", func() bool {
		problem := fmt.Sprintf("without the files that it has written on node%d", home+1)
		return strings.Contains(c.run(newCtl, others[0], "doctor").Stdout, problem)
	})
	c.Nodes[home].Binary = filepath.Join(current, "supvisors")
	c.Start(home)
	c.AwaitAgreement(0, 1, 2)

	t.Log("the same files make the app sticky, and a rollback to the stored version keeps that")
	c.remote(newCtl, "deploy", folder, "--soak", "0")
	c.remote(newCtl, "rollback", "shop", "--soak", "0")
	c.expect(newCtl, 0, []string{"data", "shop"}, 0, "data on node")
	for _, node := range c.Nodes {
		node.Stop()
	}
}
