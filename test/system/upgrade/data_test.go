package upgrade

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/buildtest"
	"github.com/supvisors/supvisors/internal/testutil/daemontest"
	"github.com/supvisors/supvisors/internal/testutil/porttest"
)

const (
	shopDomain = "shop.example.test"
	shopURL    = "https://" + shopDomain + "/"
)

// shopConfig is completed with a user and a port.
const shopConfig = `[app:shop]
path=%%(ENV_NODE_DIR)s/shop
user=%d
shared=uploads/,data/
[program:web]
command=python3 shop.py
port=%s
domain=` + shopDomain + `
ready_timeout=120
request_timeout=120
`

// TestUpgradeWithDomainAndData upgrades the nodes of a shop with a certificate, a SQLite database and uploads, while a
// visitor places orders.
func TestUpgradeWithDomainAndData(t *testing.T) {
	released := buildRelease(t, previousRelease)
	for _, program := range []string{"pebble", "python3"} {
		if _, err := exec.LookPath(program); err != nil {
			t.Skipf("needs %s: sudo apt-get install %[1]s", program)
		}
	}
	current := t.TempDir()
	buildtest.Programs(t, current, "supvisors", "supervisorctl")
	oldCtl, newCtl := filepath.Join(released, "supervisorctl"), filepath.Join(current, "supervisorctl")
	daemon := filepath.Join(current, "supvisors")

	s := formShop(t, released)
	defer s.Stop() // An ingress would outlive a daemon that is killed.
	s.remote(oldCtl, "deploy", s.writeVersion("v1"), "--soak", "0")
	s.visitor.awaitCertificate()
	s.certificateOrders = s.authority.countOrders()
	if s.certificateOrders == 0 {
		t.Fatal("the log of Pebble shows no order for the certificate")
	}
	stopVisitor := s.visitor.start()
	defer stopVisitor()
	s.checkWhileVisited("v1")

	pids := s.pids()
	for i, node := range s.Nodes {
		t.Logf("upgrading node%d", i+1)
		var old []string
		s.Until("the node has an ingress", func() bool {
			old = findIngresses(node)
			return len(old) > 0
		})
		s.ctl(oldCtl, i, "upgrade", daemon)
		s.checkBinary(node, daemon)
		s.Until("a new ingress has replaced the old one", func() bool {
			now := findIngresses(node)
			return len(now) == 1 && !slices.Contains(old, now[0])
		})
		s.checkWhileVisited("v1")
		if got := s.pids(); !maps.Equal(got, pids) {
			t.Fatalf("pids: got %v, want %v", got, pids)
		}
	}

	t.Log("a deploy and a rollback keep the data")
	s.remote(newCtl, "deploy", s.writeVersion("v2"), "--soak", "0")
	s.checkWhileVisited("v2")
	s.remote(newCtl, "rollback", "shop", "--soak", "0")
	s.checkWhileVisited("v1")

	t.Log("data save writes all orders")
	orders := s.visitor.confirmed(s.visitor.ports...)
	s.remote(newCtl, "data", "save", "shop", s.Shared.Path("shop.tar.gz"))
	run(t, s.Shared.Dir, "tar", "xf", "shop.tar.gz")
	python := *s.Shared
	python.Binary = "python3"
	checkOrders(t, python.MustRun("v1/shop.py", "shared"), orders)
	s.checkWhileVisited("v1")
	stopVisitor()

	t.Log("all nodes restart, and read the certificate and the data from their disks")
	s.Stop()
	for i, node := range s.Nodes {
		node.Binary = daemon
		s.Start(i)
	}
	s.AwaitAgreement(0, 1, 2)
	s.visitor.awaitCertificate()
	s.check("v1")
	t.Logf("the visitor has placed %d orders", len(s.visitor.confirmed(s.visitor.ports...)))
}

// A shop is a cluster whose nodes have an ingress and a certificate authority.
type shop struct {
	cluster
	authority         authority
	visitor           *visitor
	port              string // port is reserved for the replica, and the next one for its spare.
	certificateOrders int    // certificateOrders is the number of orders that the first certificate took.
}

// formShop starts the authority, and three nodes with the binaries in a folder.
func formShop(t *testing.T, binaries string) *shop {
	// With port=auto, the shops of tests that run side by side could pick the same port.
	s := &shop{cluster: configureCluster(t, binaries), port: porttest.Range(t, 2)}
	httpPorts, httpsPorts := porttest.Free(t, len(s.Nodes)), porttest.Free(t, len(s.Nodes))
	s.authority = startAuthority(t, httpPorts[0], s.Shared.Timeout)
	s.visitor = &visitor{
		t: t, ports: httpsPorts, roots: s.authority.roots, timeout: s.Shared.Timeout, orders: map[string][]string{},
	}
	for i, node := range s.Nodes {
		node.Env = append(node.Env, "SSL_CERT_FILE="+s.authority.host.Path("pebble.crt"))
		node.Write("conf", node.Read("conf")+fmt.Sprintf("[ingress]\nhttp=127.0.0.1:%s\nhttps=127.0.0.1:%s\nacme=%s\n",
			httpPorts[i], httpsPorts[i], s.authority.directory()))
	}
	s.form(binaries)
	return s
}

// writeVersion writes a version of the shop, and returns its folder.
func (s *shop) writeVersion(version string) string {
	s.T.Helper()
	if err := os.CopyFS(s.Shared.Path(version), os.DirFS("testdata/shop")); err != nil {
		s.T.Fatal(err)
	}
	s.Shared.Write(version+"/supvisors.conf", fmt.Sprintf(shopConfig, os.Getuid(), s.port))
	s.Shared.Write(version+"/version", version)
	return s.Shared.Path(version)
}

// checkWhileVisited waits until the nodes agree and have taken further orders, and calls check.
func (s *shop) checkWhileVisited(version string) {
	s.T.Helper()
	s.AwaitAgreement(0, 1, 2)
	s.visitor.awaitOrders()
	s.check(version)
}

// check checks that each node serves a version with all confirmed orders, and that no certificate was ordered again.
func (s *shop) check(version string) {
	s.T.Helper()
	for i, port := range s.visitor.ports {
		client := s.visitor.client(port, false)
		if got, _ := s.visitor.ask(client, http.MethodGet, ""); got != version {
			s.T.Errorf("version at node%d: got %q, want %q", i+1, got, version)
		}
		orders := s.visitor.confirmed(s.visitor.ports...)
		listing, _ := s.visitor.ask(client, http.MethodGet, "data")
		checkOrders(s.T, listing, orders)
	}
	if got := s.authority.countOrders(); got != s.certificateOrders {
		s.T.Errorf("orders for certificates: got %d, want %d", got, s.certificateOrders)
	}
}

// checkOrders checks that a listing of shop.py has each order exactly once in the database, and once in the uploads.
func checkOrders(t testing.TB, listing string, orders []string) {
	t.Helper()
	var data struct {
		Integrity string   `json:"integrity"`
		Rows      []string `json:"rows"`
		Uploads   []string `json:"uploads"`
	}
	if err := json.Unmarshal([]byte(listing), &data); err != nil || data.Integrity != "ok" {
		t.Fatalf("got the listing %q (%v), want that of an intact database", listing, err)
	}
	for place, stored := range map[string][]string{"database": data.Rows, "uploads": data.Uploads} {
		counts := map[string]int{}
		for _, order := range stored {
			counts[order]++
		}
		for _, order := range orders {
			if counts[order] != 1 {
				t.Fatalf("%s: got %s %d times among %d orders, want it once", place, order, counts[order], len(stored))
			}
		}
	}
}

// findIngresses returns the pids of the ingresses that a daemon has started. They lack the tag of the host, because
// they have no environment.
func findIngresses(node *daemontest.Daemon) (pids []string) {
	lists, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/children", node.Cmd.Process.Pid)) // The pattern is valid.
	for _, list := range lists {
		children, _ := os.ReadFile(list) // A thread or a child that has just ended reads as empty.
		for pid := range strings.FieldsSeq(string(children)) {
			command, _ := os.ReadFile("/proc/" + pid + "/cmdline")
			if strings.HasPrefix(string(command), "supvisors\x00ingress-process") {
				pids = append(pids, pid)
			}
		}
	}
	return pids
}
