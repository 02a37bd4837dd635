package launch

import (
	"bufio"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/apps/ingress/route"
	"github.com/supvisors/supvisors/internal/testutil/slowtest"
)

// These are limits of docs/apps/domains.md. The costs below are those of docs/reference/performance.md.
const (
	maxStreams        = 128
	maxWaiting        = 1000
	maxWaitingUploads = 512
)

// A crowd fills an ingress up to one of its limits. The ingress crashes if it exceeds memoryCap.
type crowd struct {
	*testNode
	pid          int
	memoryBefore int
	// maxConns is the limit on connections, which depends on the limit on open files.
	maxConns int
}

// newCrowd starts an ingress with HTTPS.
func newCrowd(t *testing.T) *crowd {
	slowtest.SkipIfShort(t)
	var files syscall.Rlimit
	switch {
	case hasRaceDetector():
		t.Skip("needs a build without the race detector, which multiplies the memory")
	case syscall.Getrlimit(syscall.RLIMIT_NOFILE, &files) != nil || files.Cur < 16_000:
		t.Skip("needs more open files: ulimit -n 16384")
	}
	n := newNode(t)
	public, private, _ := ed25519.GenerateKey(nil)
	der, err := x509.CreateCertificate(rand.Reader, &x509.Certificate{}, &x509.Certificate{}, public, private)
	n.must(err)
	key, err := x509.MarshalPKCS8PrivateKey(private)
	n.must(err)
	both := string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})) +
		string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key}))
	n.table.Certificates = []route.Certificate{{Names: []string{"shop.test"}, PEM: both}}
	n.table.Programs[0].Entries[0].IsPlain = true
	n.options.HTTPS = freeAddress(t)
	c := &crowd{testNode: n, pid: n.apply(), maxConns: int(min(10_000, (files.Cur-64)/2))}
	c.memoryBefore = c.peakMemory()
	return c
}

// peakMemory returns the highest resident memory of the ingress so far, in KiB.
func (c *crowd) peakMemory() (kibibytes int) {
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", c.pid))
	c.must(err)
	_, rest, _ := strings.Cut(string(status), "VmHWM:")
	_, err = fmt.Sscan(rest, &kibibytes)
	c.must(err)
	return kibibytes
}

// checkCost compares the memory for each of count items with the manual's number, which it may exceed by half.
func (c *crowd) checkCost(count, statedKiB int) {
	c.t.Helper()
	if c.apply() != c.pid {
		c.t.Fatal("the ingress has crashed")
	}
	cost := (c.peakMemory() - c.memoryBefore) / count
	c.t.Logf("each of %d needs %d KiB", count, cost)
	if cost > statedKiB*3/2 {
		c.t.Errorf("the manual states %d KiB", statedKiB)
	}
}

// open sends a GET on a new connection that stays open. It returns the first status, or 0 if the ingress closes the
// connection.
func (c *crowd) open(path, fields string) int {
	conn, err := net.Dial("tcp", c.options.HTTP)
	c.must(err)
	c.t.Cleanup(func() { conn.Close() })
	conn.(*net.TCPConn).SetLinger(0) // Sockets in TIME_WAIT would take the ports of other tests.
	conn.SetDeadline(time.Now().Add(time.Minute))
	io.WriteString(conn, "GET "+path+" HTTP/1.1\r\nHost: shop.test\r\n"+fields+"\r\n")
	response, err := http.ReadResponse(bufio.NewReader(conn), nil)
	if err != nil {
		return 0
	}
	return response.StatusCode
}

func (c *crowd) dialHTTP2() *http.ClientConn {
	transport := &http.Transport{
		ForceAttemptHTTP2: true,
		TLSClientConfig:   &tls.Config{ServerName: "shop.test", InsecureSkipVerify: true},
	}
	conn, err := transport.NewClientConn(c.ctx, "https", c.options.HTTPS)
	c.must(err)
	c.t.Cleanup(func() { conn.Close() })
	if status := c.request(conn, "/.well-known/supvisors/up", nil); status != http.StatusOK {
		c.t.Fatalf("a new connection got status %d", status)
	}
	return conn
}

// request returns the status, or 0 if the request is aborted. It leaves the response open.
func (c *crowd) request(conn *http.ClientConn, path string, body io.Reader) int {
	r, _ := http.NewRequestWithContext(c.ctx, http.MethodGet, "https://shop.test"+path, body)
	if body != nil {
		r.Method, r.ContentLength = http.MethodPost, 1<<30
	}
	response, err := conn.RoundTrip(r)
	if err != nil {
		return 0
	}
	if response.ContentLength >= 0 {
		io.Copy(io.Discard, response.Body)
	}
	return response.StatusCode
}

// flood sends count requests on as few HTTP/2 connections as possible, and waits until all but open of them have
// ended with the given status.
func (c *crowd) flood(count, open, status int, newBody func() io.Reader) {
	var ended atomic.Int64
	var conn *http.ClientConn
	for i := range count {
		if i%maxStreams == 0 {
			conn = c.dialHTTP2()
		}
		go func(conn *http.ClientConn) {
			if c.request(conn, "/", newBody()) == status {
				ended.Add(1)
			}
		}(conn)
	}
	c.until("the requests beyond the limit end", func() bool { return ended.Load() == int64(count-open) })
}

func (c *crowd) removeReplica() {
	table := *c.table
	table.Programs = []route.Program{table.Programs[0]}
	table.Programs[0].Replicas = nil
	c.table = &table
	c.apply()
}

func TestCapacityForWebSockets(t *testing.T) {
	c := newCrowd(t)
	// Some connections only announce a body, because this process lacks descriptors for both ends of all WebSockets.
	const uploads = 200
	const upgrade = "Connection: Upgrade\r\nUpgrade: websocket\r\n"
	for i := range c.maxConns - uploads {
		if status := c.open("/ws", upgrade); status != http.StatusSwitchingProtocols {
			t.Fatalf("WebSocket %d got status %d", i, status)
		}
	}
	for i := range uploads {
		if status := c.open("/", "Content-Length: 1\r\nExpect: 100-continue\r\n"); status != http.StatusContinue {
			t.Fatalf("upload %d got status %d", i, status)
		}
	}
	if status := c.open("/ws", upgrade); status != 0 {
		t.Errorf("a connection beyond the limit got status %d", status)
	}
	c.checkCost(c.maxConns, 45)
}

func TestCapacityForIdleConnections(t *testing.T) {
	c := newCrowd(t)
	for i := range c.maxConns + 100 {
		if status := c.open("/.well-known/supvisors/up", ""); status != http.StatusOK {
			t.Fatalf("connection %d got status %d", i, status)
		}
	}
	c.checkCost(c.maxConns, 20)
}

func TestCapacityForOpenRequests(t *testing.T) {
	c := newCrowd(t)
	var conn *http.ClientConn
	for i := range c.maxConns {
		if i%maxStreams == 0 {
			conn = c.dialHTTP2()
		}
		if status := c.request(conn, "/stream", nil); status != http.StatusOK {
			t.Fatalf("request %d got status %d", i, status)
		}
		if i == maxStreams-1 && conn.Available() != 0 {
			t.Errorf("a full connection has room for %d more requests", conn.Available())
		}
	}
	if status := c.request(conn, "/stream", nil); status != http.StatusServiceUnavailable {
		t.Errorf("a request beyond the limit got status %d", status)
	}
	c.checkCost(c.maxConns, 45)
}

func TestCapacityForIdleHTTP2Connections(t *testing.T) {
	const conns = 1000
	c := newCrowd(t)
	for range conns {
		c.dialHTTP2()
	}
	c.checkCost(conns, 50)
}

func TestCapacityForWaitingRequests(t *testing.T) {
	c := newCrowd(t)
	c.removeReplica()
	c.flood(2*maxWaiting, maxWaiting, http.StatusServiceUnavailable, func() io.Reader { return nil })
	c.checkCost(maxWaiting, 30)
}

func TestCapacityForWaitingUploads(t *testing.T) {
	c := newCrowd(t)
	c.removeReplica()
	file := strings.Repeat("x", 1<<20)
	c.flood(maxWaiting, maxWaitingUploads, 0, func() io.Reader { return strings.NewReader(file) })
	c.until("the uploads fill their windows", func() bool { return c.peakMemory()-c.memoryBefore > 60<<10 })
	c.checkCost(maxWaitingUploads, 250)
}
