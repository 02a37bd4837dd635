package stored

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io/fs"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/ulikunitz/xz"

	"github.com/supvisors/supvisors/internal/testutil/daemontest"
	"github.com/supvisors/supvisors/internal/testutil/porttest"
	"github.com/supvisors/supvisors/internal/testutil/wait"
)

// stateFolder is the default for the pid file "pid".
const stateFolder = "pid.state"

var nodeNames = []string{"node1", "node2"}

// These are the indexes of the ports of a node.
const (
	mainPort = iota
	edgePort
	httpPort
	httpsPort
	portsPerNode
)

// facts holds the values that differ in each run of write_fixture.py. Those that a release lacked are zero.
type facts struct {
	Folder       string   `json:"folder"` // Folder had the content of the archive.
	Host         string   `json:"host"`
	Ports        []int    `json:"ports"` // Ports has the ports of node1, followed by those of node2.
	Time         int64    `json:"time"`  // Time is when the nodes stopped, in Unix seconds.
	APIKey       string   `json:"api_key"`
	UUID         string   `json:"uuid"`
	TrustedKey   string   `json:"trusted_key"`
	Agreement    string   `json:"agreement"`
	Events       []string `json:"events"` // Events has the first messages of the agent API's event log.
	Token        string   `json:"token"`
	RevokedToken string   `json:"revoked_token"`
	Snapshot     string   `json:"snapshot"`
	Certificate  []byte   `json:"certificate"`
}

// A fixture is the unpacked archive of a release.
type fixture struct {
	release string
	folder  string
	facts   facts
}

func archiveOf(release string) string { return filepath.Join("testdata", release+".tar.xz") }

// unpack unpacks the archive of a release into a folder. The files keep their modes and times.
func unpack(t *testing.T, release, folder string) fixture {
	t.Helper()
	f := fixture{release: release, folder: folder}
	archive, err := os.Open(archiveOf(release))
	if err != nil {
		t.Fatal(err)
	}
	defer archive.Close()
	tar := exec.CommandContext(t.Context(), "tar", "-xpof", "-", "-C", f.folder)
	tar.Stdin, err = xz.NewReader(bufio.NewReader(archive)) // A machine may lack the program xz.
	if err != nil {
		t.Fatal(err)
	}
	if output, err := tar.CombinedOutput(); err != nil {
		t.Fatalf("unpack %s: %v\n%s", archive.Name(), err, output)
	}
	encoded, err := os.ReadFile(filepath.Join(f.folder, "facts.json"))
	if err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal(encoded, &f.facts); err != nil {
		t.Fatal(err)
	}
	return f
}

func (f fixture) isAtLeast(release string) bool {
	return slices.Contains(releasesSince(release), f.release)
}

// A cluster is the two nodes of a fixture, with the present binaries. The programs and apps run on the first node.
type cluster struct {
	*daemontest.Cluster
	fixture
	client string   // client is the path of supervisorctl.
	ports  []string // ports takes the place of facts.Ports.
}

// newCluster moves the files of a release's nodes to two hosts, and does not start them.
func newCluster(t *testing.T, release, binaries string) *cluster {
	c := &cluster{Cluster: daemontest.NewCluster(t, len(nodeNames)), client: filepath.Join(binaries, "supervisorctl")}
	c.fixture = unpack(t, release, c.Shared.Dir)
	for i, node := range c.Nodes {
		// Unlike os.Rename, this call replaces an empty folder.
		if err := syscall.Rename(filepath.Join(c.folder, nodeNames[i]), node.Dir); err != nil {
			t.Fatal(err)
		}
		c.ports = append(c.ports, node.Port)
		c.ports = append(c.ports, porttest.Free(t, portsPerNode-1)...)
		node.Binary = filepath.Join(binaries, "supvisors")
		node.Env = []string{
			"XDG_CONFIG_HOME=" + filepath.Join(c.folder, "client"),
			"SUPVISORS_LOGIN=",
			"NODE_DIR=" + node.Dir,
			"NODE_USER=" + strconv.Itoa(os.Getuid()),
			"NODE_ACME=none",
			"NODE_COPY_EVERY=0", // No new copy may replace the stored one.
			// The server of the app "site" is stopped, so it never uses these two.
			"NODE_PYTHON=/bin/false",
			"NODE_SITE_PORT=" + c.Shared.Port,
		}
	}
	return c
}

// relocate replaces the folders, the host name and the ports of the fixture with those of the test. An upgrade changes
// none of these, but tests that run side by side cannot share them. Logs and databases stay as they are.
func (c *cluster) relocate() {
	host, err := os.Hostname()
	if err != nil {
		c.T.Fatal(err)
	}
	var pairs []string
	for i, node := range c.Nodes {
		pairs = append(pairs, filepath.Join(c.facts.Folder, nodeNames[i]), node.Dir)
	}
	for i, port := range c.ports {
		former := strconv.Itoa(c.facts.Ports[i])
		pairs = append(pairs, net.JoinHostPort(c.facts.Host, former), net.JoinHostPort(host, port))
		pairs = append(pairs, "127.0.0.1:"+former, "127.0.0.1:"+port)
	}
	replacer := strings.NewReplacer(pairs...)
	for _, folder := range []string{c.folder, c.Nodes[0].Dir, c.Nodes[1].Dir} {
		err := filepath.WalkDir(folder, func(path string, entry fs.DirEntry, err error) error {
			switch {
			case err != nil:
				return err
			case entry.Type() == fs.ModeSymlink:
				return relocateLink(path, replacer)
			case entry.Name() == "conf" || entry.Name() == "path" || filepath.Ext(path) == ".json":
				return relocateFile(path, replacer)
			}
			return nil
		})
		if err != nil {
			c.T.Fatal(err)
		}
	}
}

func relocateLink(path string, replacer *strings.Replacer) error {
	target, err := os.Readlink(path)
	if err != nil {
		return err
	}
	if err := os.Remove(path); err != nil {
		return err
	}
	return os.Symlink(replacer.Replace(target), path)
}

func relocateFile(path string, replacer *strings.Replacer) error {
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	return os.WriteFile(path, []byte(replacer.Replace(string(text))), 0o600)
}

// ctl runs supervisorctl on the first node, and returns its output. The exit status must be 0.
func (c *cluster) ctl(args ...string) string {
	c.T.Helper()
	return c.runClient(append([]string{"-c", c.Nodes[0].Path("conf")}, args...)...)
}

// runClient is like ctl, but names no configuration.
func (c *cluster) runClient(args ...string) string {
	c.T.Helper()
	host := *c.Nodes[0].Host
	host.Binary = c.client
	return host.MustRun(args...)
}

// describeApps returns the state of the apps, with the reasons why their replicas do not run.
func (c *cluster) describeApps() string {
	host := *c.Nodes[0].Host
	host.Binary = c.client
	return host.Run("-c", host.Path("conf"), "apps").Stdout
}

// checkContains checks that a text has each of the wanted parts.
func (c *cluster) checkContains(subject, text string, want ...string) {
	c.T.Helper()
	for _, part := range want {
		if !strings.Contains(text, part) {
			c.T.Errorf("%s: got\n%s\nwant it to contain %q", subject, text, part)
		}
	}
}

// awaitFile waits until a file of the first node has the wanted content.
func (c *cluster) awaitFile(name, want string) {
	c.T.Helper()
	wait.UntilNoProblem(c.T, c.Shared.Timeout, name+" is written", func() string {
		if got := c.Nodes[0].Read(name); got != want {
			return fmt.Sprintf("got %q, want %q", got, want)
		}
		return ""
	})
}
