package upgrade

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/testutil/wait"
)

// A visitor places orders at the HTTPS port of each node. It fails the test if a request is lost, or if it sees
// another certificate.
type visitor struct {
	t       *testing.T
	ports   []string
	roots   *x509.CertPool
	timeout time.Duration
	serial  string // serial identifies the certificate. It is set by awaitCertificate.

	mu     sync.Mutex
	orders map[string][]string // orders holds the confirmed orders of each port.
}

// client returns a client that connects to a port, whatever the URL says.
func (v *visitor) client(port string, keepsConnections bool) *http.Client {
	return &http.Client{Timeout: v.timeout, Transport: &http.Transport{
		DialContext: func(ctx context.Context, network, _ string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, network, "127.0.0.1:"+port)
		},
		TLSClientConfig:   &tls.Config{RootCAs: v.roots},
		DisableKeepAlives: !keepsConnections,
	}}
}

// fetch returns the body of an HTTPS response with status 200, and the serial number of the server's certificate.
func fetch(client *http.Client, method, url string) (body, serial string, err error) {
	request, err := http.NewRequest(method, url, nil)
	if err != nil {
		return "", "", err
	}
	response, err := client.Do(request)
	if err != nil {
		return "", "", err
	}
	defer response.Body.Close()
	data, err := io.ReadAll(response.Body)
	if err != nil || response.StatusCode != http.StatusOK {
		return "", "", fmt.Errorf("%s %s: got status %d and %q (%v)", method, url, response.StatusCode, data, err)
	}
	return string(data), response.TLS.PeerCertificates[0].SerialNumber.String(), nil
}

// awaitCertificate waits until all nodes serve the shop with one valid certificate: the same as before, if the visitor
// has seen one.
func (v *visitor) awaitCertificate() {
	v.t.Helper()
	wait.UntilNoProblem(v.t, v.timeout, "all nodes serve the shop", func() string {
		for _, port := range v.ports {
			_, serial, err := fetch(v.client(port, false), http.MethodGet, shopURL)
			if err != nil {
				return err.Error()
			}
			if v.serial == "" {
				v.serial = serial
			}
			if serial != v.serial {
				v.t.Fatalf("certificate at port %s: got %s, want %s", port, serial, v.serial)
			}
		}
		return ""
	})
}

// ask sends one request to the shop, and reports whether it was served with the known certificate.
func (v *visitor) ask(client *http.Client, method, path string) (body string, ok bool) {
	body, serial, err := fetch(client, method, shopURL+path)
	if err != nil {
		v.t.Errorf("a request is lost: %v", err)
	} else if serial != v.serial {
		v.t.Errorf("certificate: got %s, want %s", serial, v.serial)
	}
	return body, serial == v.serial
}

// start sends requests to all nodes until stop is called. Stop waits for the open requests.
func (v *visitor) start() (stop func()) {
	ctx, cancel := context.WithCancel(v.t.Context())
	var group sync.WaitGroup
	for _, port := range v.ports {
		group.Go(func() { v.visit(ctx, port) })
	}
	return func() {
		cancel()
		group.Wait()
	}
}

// visit reads the front page on a kept connection, and places each order on a new one, where the client never repeats
// a request.
func (v *visitor) visit(ctx context.Context, port string) {
	kept, fresh := v.client(port, true), v.client(port, false)
	defer kept.CloseIdleConnections()
	ticker := time.NewTicker(100 * time.Millisecond)
	defer ticker.Stop()
	for number := 0; ctx.Err() == nil; number++ {
		v.ask(kept, http.MethodGet, "")
		order := fmt.Sprintf("order-%s-%d", port, number)
		if _, ok := v.ask(fresh, http.MethodPost, order); ok {
			v.mu.Lock()
			v.orders[port] = append(v.orders[port], order)
			v.mu.Unlock()
		}
		<-ticker.C
	}
}

// awaitOrders waits until each node has confirmed further orders.
func (v *visitor) awaitOrders() {
	v.t.Helper()
	before := map[string]int{}
	for _, port := range v.ports {
		before[port] = len(v.confirmed(port))
	}
	wait.Until(v.t, v.timeout, "each node confirms orders", func() bool {
		return !slices.ContainsFunc(v.ports, func(port string) bool { return len(v.confirmed(port)) < before[port]+3 })
	})
}

// confirmed returns the orders that were confirmed at some ports so far.
func (v *visitor) confirmed(ports ...string) (orders []string) {
	v.mu.Lock()
	defer v.mu.Unlock()
	for _, port := range ports {
		orders = append(orders, v.orders[port]...)
	}
	return orders
}
