// Package stored tests that the present code opens what users have stored with each release.
//
// Each archive in testdata has the folders of two nodes, their backups, a saved login and an archive of "data save", as
// far as the release had these. write_fixture.py has made the archives, and shows what the user did.
package stored

import (
	"bytes"
	"compress/gzip"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/buildtest"
)

// releases has the names of all releases, oldest first.
var releases = []string{"0.1a", "0.1b", "0.1c", "0.1d", "0.2", "0.3", "0.4", "0.5", "0.6", "0.7"}

// releasesSince returns a release and all later ones.
func releasesSince(first string) []string { return releases[slices.Index(releases, first):] }

// A check compares one subject with what the user has stored.
type check struct {
	since string // since is the first release that could store the subject.
	run   func(*cluster)
}

// stateChecks must pass on a state folder, and also on a backup of it. They run in this order.
var stateChecks = []check{
	{"0.1a", (*cluster).checkProcesses},
	{"0.1a", (*cluster).checkDeviceAPI},
	{"0.1a", (*cluster).checkAgentAPI},
	{"0.1b", (*cluster).checkTokens},
	{"0.1b", (*cluster).checkHistory},
	{"0.1c", (*cluster).checkDrain},
	{"0.1d", (*cluster).checkLogin},
	{"0.1d", (*cluster).checkApp},
	{"0.1d", (*cluster).checkDomain},
	{"0.1c", (*cluster).checkSet},
}

// folderChecks need the archives of earlier versions, or copies of an app's data, which no backup has.
var folderChecks = []check{
	{"0.3", (*cluster).checkCopy},
	{"0.4", (*cluster).checkSnapshot},
	{"0.1c", (*cluster).checkCodeRollback},
	{"0.1d", (*cluster).checkAppRollback},
}

// finalChecks come last, because the first replaces the data of the app, and the others cover the whole run.
var finalChecks = []check{
	{"0.3", (*cluster).checkSavedData},
	{"0.3", (*cluster).checkTask},
	{"0.1a", (*cluster).checkStateFiles},
}

// TestStateFolder starts the nodes in the folders that each release has left.
func TestStateFolder(t *testing.T) {
	openEach(t, releases, func(c *cluster) {
		c.runChecks(slices.Concat(stateChecks, folderChecks, finalChecks))
	})
}

// TestBackup restores both nodes from their backups, on hosts that have only the configuration and the apps' folders.
func TestBackup(t *testing.T) {
	openEach(t, releasesSince("0.1c"), func(c *cluster) {
		c.restoreBackups()
		c.runChecks(slices.Concat(stateChecks, finalChecks))
	})
}

// openEach runs a parallel subtest with the stopped cluster of each release.
func openEach(t *testing.T, names []string, test func(*cluster)) {
	t.Parallel()
	binaries := t.TempDir()
	buildtest.Programs(t, binaries, "supvisors", "supervisorctl")
	for _, release := range names {
		t.Run(release, func(t *testing.T) {
			t.Parallel()
			test(newCluster(t, release, binaries))
		})
	}
}

// runChecks starts the nodes, runs the checks that apply to their release, and stops the nodes.
func (c *cluster) runChecks(checks []check) {
	c.relocate()
	storedTerm := c.readTerm()
	for i, node := range c.Nodes {
		// The stored history must not expire as the fixture ages.
		node.Write("conf", strings.Replace(node.Read("conf"), "[supervisord]", "[supervisord]\nhistory_days=36500", 1))
		c.Start(i)
	}
	defer c.Stop() // An ingress would outlive a daemon that is killed.
	c.AwaitAgreement(0, 1)
	if got := c.readTerm(); got <= storedTerm {
		c.T.Errorf("election term: got %d, want more than the stored %d", got, storedTerm)
	}
	for _, check := range checks {
		if c.isAtLeast(check.since) {
			check.run(c)
		}
	}
}

// restoreBackups replaces the state folder of each node with its backup.
func (c *cluster) restoreBackups() {
	for i, node := range c.Nodes {
		if err := os.RemoveAll(node.Path(stateFolder)); err != nil {
			c.T.Fatal(err)
		}
		// The fixture has the backup without its compression.
		var backup bytes.Buffer
		writer := gzip.NewWriter(&backup)
		_, err := io.WriteString(writer, c.Shared.Read("backup-"+nodeNames[i]+".tar"))
		if err := errors.Join(err, writer.Close()); err != nil {
			c.T.Fatal(err)
		}
		if err := os.WriteFile(node.Path("backup.tar.gz"), backup.Bytes(), 0o600); err != nil {
			c.T.Fatal(err)
		}
		node.MustRun("restore", node.Path("backup.tar.gz"), "-c", node.Path("conf"))
	}
}

// TestEachArchiveIsOpened fails if a release has an archive, but is missing from the list.
func TestEachArchiveIsOpened(t *testing.T) {
	archives, _ := filepath.Glob(archiveOf("*")) // The pattern is valid.
	for _, archive := range archives {
		if !slices.ContainsFunc(releases, func(release string) bool { return archiveOf(release) == archive }) {
			t.Errorf("no test opens %s: add its release to the variable releases", archive)
		}
	}
}
