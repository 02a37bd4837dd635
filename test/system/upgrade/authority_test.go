package upgrade

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/testutil/daemontest"
	"github.com/supvisors/supvisors/internal/testutil/porttest"
	"github.com/supvisors/supvisors/internal/testutil/wait"
)

// pebbleConfig is completed with the port of the management interface, and the port that serves the challenges.
const pebbleConfig = `{"pebble": {"listenAddress": "127.0.0.1:@PORT@", "managementListenAddress": "127.0.0.1:%s",
"httpPort": %s, "certificate": "@DIR@/pebble.crt", "privateKey": "@DIR@/pebble.key",
"profiles": {"default": {"description": "90 days", "validityPeriod": 7776000}}}}`

// An authority is Pebble, the test server of Let's Encrypt. Its own name server resolves every name to 127.0.0.1, so
// the test needs neither root nor a network.
type authority struct {
	host  *daemontest.Host
	roots *x509.CertPool // roots verifies the certificates that the authority issues.
}

// startAuthority starts an authority that looks for the answers to its challenges at an HTTP port.
func startAuthority(t *testing.T, httpPort string, timeout time.Duration) authority {
	a := authority{host: daemontest.NewHost(t), roots: x509.NewCertPool()}
	a.host.Timeout = timeout
	a.host.Env = []string{"PEBBLE_VA_NOSLEEP=1", "PEBBLE_AUTHZREUSE=0", "PEBBLE_WFE_NONCEREJECT=0"}
	ports := porttest.Free(t, 3)
	nameServer := "127.0.0.1:" + ports[0]
	a.host.Write("pebble.json", fmt.Sprintf(pebbleConfig, ports[1], httpPort))
	client := &http.Client{Timeout: timeout, Transport: &http.Transport{
		TLSClientConfig:   &tls.Config{RootCAs: a.writeServerCertificate()},
		DisableKeepAlives: true,
	}}
	a.launch("pebble-challtestsrv", "-dns01", nameServer, "-management", "127.0.0.1:"+ports[2],
		"-defaultIPv6=", "-http01=", "-https01=", "-tlsalpn01=")
	a.launch("pebble", "-config", "pebble.json", "-dnsserver", nameServer)
	wait.UntilNoProblem(t, timeout, "Pebble and its name server answer", func() string {
		for _, address := range []string{nameServer, "127.0.0.1:" + a.host.Port} {
			conn, err := net.Dial("tcp", address)
			if err != nil {
				return err.Error()
			}
			conn.Close()
		}
		root, _, err := fetch(client, http.MethodGet, "https://127.0.0.1:"+ports[1]+"/roots/0")
		if err != nil || !a.roots.AppendCertsFromPEM([]byte(root)) {
			return fmt.Sprintf("got the root %q (%v)", root, err)
		}
		return ""
	})
	return a
}

// launch runs a program until the test ends.
func (a authority) launch(program string, args ...string) {
	a.host.Binary = program
	server := a.host.Launch(a.host.Command(a.host.T.Context(), args...))
	a.host.T.Cleanup(server.Kill)
}

// writeServerCertificate writes the key and the certificate of Pebble's own ports, and returns a pool that trusts it.
func (a authority) writeServerCertificate() *x509.CertPool {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		a.host.T.Fatal(err)
	}
	template := &x509.Certificate{IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}, NotAfter: time.Now().Add(24 * time.Hour)}
	certificate, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		a.host.T.Fatal(err)
	}
	encodedKey, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		a.host.T.Fatal(err)
	}
	a.host.Write("pebble.key", string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: encodedKey})))
	a.host.Write("pebble.crt", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate})))
	pool := x509.NewCertPool()
	pool.AppendCertsFromPEM([]byte(a.host.Read("pebble.crt")))
	return pool
}

// directory returns the value for the option acme.
func (a authority) directory() string { return "https://127.0.0.1:" + a.host.Port + "/dir" }

// countOrders returns the number of orders that the authority has received, whether or not it has fulfilled them.
func (a authority) countOrders() int { return strings.Count(a.host.Read("stdout"), "Added order") }
