package stored

import (
	"bytes"
	"crypto/tls"
	"fmt"
	"net"
	"path/filepath"
	"strings"

	"github.com/supvisors/supvisors/internal/testutil/wait"
)

const domain = "site.example.test"

// checkApp checks the version, the secrets and the data of the shop. Its report would also show the removed secret.
func (c *cluster) checkApp() {
	c.awaitFile("shop-report", "v2 stored-secret\n")
	c.checkData("live")
}

// checkData checks the upload and the SQLite database that the running version of the shop sees.
func (c *cluster) checkData(want string) {
	c.T.Helper()
	if got := c.Nodes[0].Read("shop/current/data/upload"); got != want {
		c.T.Errorf("upload: got %q, want %q", got, want)
	}
	if order := "order of " + want + " data"; !strings.Contains(c.Nodes[0].Read("shop/current/data/shop.db"), order) {
		c.T.Errorf("the database lacks the row %q", order)
	}
}

// checkDomain checks that the ingress presents the certificate that the release has ordered. Release 0.1d stored the
// option domain without authorizing it, so its option must have no effect.
func (c *cluster) checkDomain() {
	isServed := strings.Contains(c.ctl("apps", "site"), "https://"+domain)
	if want := c.isAtLeast("0.2"); isServed != want {
		c.T.Fatalf("the site has its domain: got %t, want %t", isServed, want)
	}
	if !isServed {
		return
	}
	dialer := &net.Dialer{Timeout: c.Shared.Timeout}
	config := &tls.Config{ServerName: domain, InsecureSkipVerify: true} // The whole certificate is compared instead.
	wait.UntilNoProblem(c.T, c.Shared.Timeout, "the ingress presents the stored certificate", func() string {
		conn, err := tls.DialWithDialer(dialer, "tcp", "127.0.0.1:"+c.ports[httpsPort], config)
		if err != nil {
			return err.Error()
		}
		defer conn.Close()
		if got := conn.ConnectionState().PeerCertificates[0]; !bytes.Equal(got.Raw, c.facts.Certificate) {
			return fmt.Sprintf("got a certificate from %s", got.Issuer)
		}
		return ""
	})
}

// checkCodeRollback checks both versions of the section [release:code].
func (c *cluster) checkCodeRollback() {
	checkVersion := func(want string) {
		for i, node := range c.Nodes {
			if got := node.Read("code/current/version"); got != want {
				c.T.Errorf("code of %s: got %q, want %q", nodeNames[i], got, want)
			}
		}
	}
	checkVersion("v2")
	c.ctl("rollback", "code", "--soak", "0")
	checkVersion("v1")
}

// checkAppRollback checks that the first version of the shop runs again, with the secret and the data of the second.
func (c *cluster) checkAppRollback() {
	data := c.Nodes[0].Read("shop/current/data/upload")
	c.ctl("rollback", "shop", "--soak", "0")
	c.awaitFile("shop-report", "v1 stored-secret\n")
	c.checkData(data)
}

// checkCopy restores the copy that the second node has received.
func (c *cluster) checkCopy() {
	c.ctl("data", "restore", "shop", "--yes")
	c.checkData("copied")
}

// checkSnapshot restores the snapshot that the deploy of the second version has taken.
func (c *cluster) checkSnapshot() {
	c.ctl("data", "restore", "shop", "--from", c.facts.Snapshot, "--yes")
	c.checkData("v1")
}

// checkSavedData restores the archive of "data save".
func (c *cluster) checkSavedData() {
	c.ctl("data", "restore", "shop", filepath.Join(c.folder, "data.tar.gz"), "--yes")
	c.checkData("saved")
}

// checkTask checks that the task, which the user has run once, has not run again.
func (c *cluster) checkTask() {
	if got := c.Nodes[0].Read("task-runs"); got != "ran\n" {
		c.T.Errorf("runs of the task: got %q, want one", got)
	}
}
