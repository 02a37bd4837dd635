package upgrade

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/buildtest"
)

// stickyConfig is completed with a user. The task appends its version to the app's data, and to the file "runs".
const stickyConfig = `[app:shop]
path=%%(ENV_NODE_DIR)s/shop
user=%d
shared=data/
sticky=true
copy_every=10s
[program:web]
command=sleep 100000
startsecs=0
[program:task]
command=/bin/sh -c "tee -a data/rows <version >>@DIR@/runs"
autostart=false
autorestart=false
startsecs=0
`

// TestUpgradeWithStickyApp upgrades a cluster with a sticky app, the app's copy, and a task that has run. The task must
// not run again by itself, and the app must survive the loss of its node through the copy.
func TestUpgradeWithStickyApp(t *testing.T) {
	released := buildRelease(t, previousRelease)
	current := t.TempDir()
	buildtest.Programs(t, current, "supvisors", "supervisorctl")
	oldCtl, newCtl := filepath.Join(released, "supervisorctl"), filepath.Join(current, "supervisorctl")
	daemon := filepath.Join(current, "supvisors")

	c := formCluster(t, released)
	c.remote(oldCtl, "deploy", c.writeStickyApp("v1"), "--soak", "0")
	c.remote(oldCtl, "start", "shop:task")
	dataNode, copyNode := c.awaitCopy(oldCtl, "v1\n")

	var services []service
	c.Until("the task has ended, and all other programs run", func() bool {
		services = c.services()
		isChanging := func(s service) bool { return s.State != "RUNNING" || s.Name == "task_0" }
		return len(services) == len(c.Nodes)+1 && !slices.ContainsFunc(services, isChanging)
	})
	for i, node := range c.Nodes {
		t.Logf("upgrading node%d", i+1)
		c.ctl(oldCtl, i, "upgrade", daemon)
		c.checkBinary(node, daemon)
		c.AwaitAgreement(0, 1, 2)
		if got := c.services(); !slices.Equal(got, services) {
			t.Fatalf("processes: got %v, want %v", got, services)
		}
		if gotData, gotCopy := c.awaitCopy(newCtl, "v1\n"); gotData != dataNode || gotCopy != copyNode {
			t.Fatalf("nodes of the data and the copy: got %d and %d, want %d and %d", gotData, gotCopy, dataNode, copyNode)
		}
	}

	t.Log("a deploy and a rollback do not repeat the task, and the copy receives the next run")
	c.remote(newCtl, "deploy", c.writeStickyApp("v2"), "--soak", "0")
	c.remote(newCtl, "rollback", "shop", "--soak", "0")
	c.remote(newCtl, "deploy", c.writeStickyApp("v3"), "--soak", "0")
	c.remote(newCtl, "start", "shop:task")
	const runs = "v1\nv3\n"
	c.awaitCopy(newCtl, runs)

	t.Log("the data node stops, and the app starts from the copy")
	c.Nodes[dataNode].Stop()
	others := slices.Delete([]int{0, 1, 2}, dataNode, dataNode+1)
	c.AwaitAgreement(others...)
	c.ctl(newCtl, copyNode, "data", "restore", "shop", "--yes")
	c.expect(newCtl, copyNode, []string{"status", "shop:web"}, 0, "RUNNING")
	if got := c.Nodes[copyNode].Read("shop/current/data/rows"); got != runs {
		t.Errorf("restored data: got %q, want %q", got, runs)
	}
	if got := c.Shared.Read("runs"); got != runs {
		t.Errorf("runs of the task: got %q, want %q", got, runs)
	}
	for _, i := range others {
		c.Nodes[i].Stop()
	}
}

// writeStickyApp writes a version of the sticky app, and returns its folder.
func (c cluster) writeStickyApp(version string) string {
	c.T.Helper()
	if err := os.Mkdir(c.Shared.Path(version), 0o755); err != nil {
		c.T.Fatal(err)
	}
	c.Shared.Write(version+"/supvisors.conf", fmt.Sprintf(stickyConfig, os.Getuid()))
	c.Shared.Write(version+"/version", version+"\n")
	return c.Shared.Path(version)
}

var dataLine = regexp.MustCompile(`data on node(\d).*; copy on node(\d)`)

// awaitCopy waits until the sticky app's copy has the given rows, and returns the indexes of the nodes with the data
// and with the copy.
func (c cluster) awaitCopy(ctl, rows string) (dataNode, copyNode int) {
	c.T.Helper()
	c.Until(fmt.Sprintf("the copy has the rows %q", rows), func() bool {
		found := dataLine.FindStringSubmatch(c.run(ctl, 0, "data", "shop").Stdout)
		if found == nil {
			return false
		}
		dataNode, copyNode = int(found[1][0]-'1'), int(found[2][0]-'1')
		// The pattern is valid, and a copy that was just replaced reads as empty.
		files, _ := filepath.Glob(c.Nodes[copyNode].Path("state/data/shop/copy-*/data/shared/data/rows"))
		return slices.ContainsFunc(files, func(file string) bool {
			content, _ := os.ReadFile(file)
			return string(content) == rows
		})
	})
	return dataNode, copyNode
}
