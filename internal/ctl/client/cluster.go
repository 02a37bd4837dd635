package client

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"reflect"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/supvisors/supvisors/internal/access/login"
	"github.com/supvisors/supvisors/internal/ctl/contexts"
	"github.com/supvisors/supvisors/internal/lib/transit"
	"github.com/supvisors/supvisors/rpc"
)

const (
	// nodeTimeout is how long a node may take to show that it is alive, if the client can try another node.
	nodeTimeout = 3 * time.Second
	// maxDirectorySize limits the response of ops.directory, in bytes.
	maxDirectorySize = 8 << 20
)

var errSilent = errors.New("no response")

// UnavailableError means that no node could take a request. The request had no effect.
type UnavailableError struct {
	// IsLoginRefused is true if a node responded, but did not accept the credentials.
	IsLoginRefused bool
	// IsUnreachable is true if an address could not be resolved, refused or closed the connection, or was silent.
	IsUnreachable bool
	// expired is nil unless a node has said that the token has expired.
	expired *ExpiredTokenError
	reasons []string
}

// Error implements error.
func (e *UnavailableError) Error() string {
	if e.expired != nil {
		return e.expired.Error()
	}
	if e.IsLoginRefused {
		return ErrLoginRefused.Error()
	}
	return "no node is available: " + strings.Join(e.reasons, "; ")
}

// failures maps the addresses that were tried for one request to their errors.
type failures map[string]error

func (f failures) asError() error {
	e := &UnavailableError{}
	for address, err := range f {
		e.IsUnreachable = e.IsUnreachable || errors.Is(err, errSilent) || errors.Is(err, io.EOF)
		e.IsLoginRefused = e.IsLoginRefused || errors.Is(err, ErrLoginRefused)
		if expired, ok := errors.AsType[*ExpiredTokenError](err); ok {
			e.IsLoginRefused, e.expired = true, expired
		}
		if network, ok := errors.AsType[*net.OpError](err); ok {
			e.IsUnreachable = true
			err = network.Err // The outer error repeats the address.
		}
		e.reasons = append(e.reasons, address+": "+err.Error())
	}
	slices.Sort(e.reasons)
	return e
}

// ClusterConfig has the settings of a [Cluster].
type ClusterConfig struct {
	Context            contexts.Context
	Username, Password string
	// CACerts is as in [Endpoint], and overrides the value in Context. If the cluster has its own authority, both
	// count only for reverse proxies.
	CACerts string
	// OnChange, unless it is nil, receives the context whenever the client has learned something new.
	OnChange func(contexts.Context)
}

// Cluster is an [http.RoundTripper] that sends each request to a node that is alive, and adds the credentials. It stays
// with a node until that node fails. It is safe for concurrent use.
type Cluster struct {
	config ClusterConfig
	// onlyNode, unless it is empty, is the name of the only node that may get requests.
	onlyNode       string
	transport      Transport
	unknownResults atomic.Int64

	mu    sync.Mutex
	known contexts.Context
	// isConnected is true from a successful probe of known.LastAddress until a request to that address fails.
	isConnected bool
	// avoided is the address at which a request failed last, or "".
	avoided string
	// excluded is the name of a node that gets no requests except probes, or "".
	excluded string
}

// NewCluster returns a Cluster. It does not connect yet.
func NewCluster(config ClusterConfig) *Cluster {
	return &Cluster{config: config, known: config.Context}
}

// Only returns a Cluster that sends requests to the named node and to no other.
func (c *Cluster) Only(node string) *Cluster {
	config := c.config
	config.Context, config.OnChange = c.Context(), nil
	only := NewCluster(config)
	only.onlyNode = node
	return only
}

// Exclude makes further requests go to other nodes than the named one. An empty name ends that.
func (c *Cluster) Exclude(node string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.isConnected = false
	c.excluded = node
}

// Context returns what the client knows about the cluster. The caller must not modify the slices in it.
func (c *Cluster) Context() contexts.Context {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.known
}

// Connect finds a node that is alive, and returns the nodes of the cluster, with that node first.
func (c *Cluster) Connect(ctx context.Context) ([]login.Node, error) {
	c.avoid("")
	_, err := c.chooseAddress(ctx, failures{})
	return c.Context().Login.Nodes, err
}

// Close closes the idle connections.
func (c *Cluster) Close() { c.transport.CloseIdleConnections() }

// avoid makes the next request choose a node again, and try the given address last.
func (c *Cluster) avoid(address string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.isConnected = false
	c.avoided = address
}

// chooseAddress returns the address of a live node that is not in failed. It adds those that fail now.
func (c *Cluster) chooseAddress(ctx context.Context, failed failures) (string, error) {
	c.mu.Lock()
	known, isConnected, avoided, excluded := c.known, c.isConnected, c.avoided, c.excluded
	c.mu.Unlock()
	if isConnected && failed[known.LastAddress] == nil {
		return known.LastAddress, nil
	}
	addresses := append([]string{known.LastAddress}, c.addressesIn(known)...)
	addresses = slices.DeleteFunc(addresses, func(address string) bool { return address == avoided })
	for _, address := range append(addresses, avoided) {
		if address == "" || failed[address] != nil {
			continue
		}
		timeout := nodeTimeout
		if c.isLastChoice(address, failed) {
			timeout = transit.MinTimeout
		}
		nodes, err := c.probe(ctx, address, timeout)
		if ctx.Err() != nil {
			return "", ctx.Err()
		}
		if err == nil && excluded != "" && nodes[0].Name == excluded {
			err = fmt.Errorf("this command needs a node other than %s", excluded)
		}
		if err != nil {
			failed[address] = err
			continue
		}
		c.learn(func() {
			c.known.Login.Nodes = nodes
			c.known.LastAddress = address
			c.isConnected = true
		})
		return address, nil
	}
	return "", failed.asError()
}

// isLastChoice reports whether all other addresses have failed.
func (c *Cluster) isLastChoice(address string, failed failures) bool {
	return !slices.ContainsFunc(c.addressesIn(c.Context()), func(other string) bool {
		return other != address && failed[other] == nil
	})
}

// addressesIn returns the addresses of a context that may get requests.
func (c *Cluster) addressesIn(known contexts.Context) []string {
	addresses := slices.Clone(known.Addresses)
	if known.HasReverseProxy() {
		return addresses // The nodes' own addresses, such as 127.0.0.1, mean other hosts on this side of the proxy.
	}
	for _, node := range known.Login.Nodes {
		if c.onlyNode == "" || c.onlyNode == node.Name {
			addresses = append(addresses, node.Address)
		}
	}
	return addresses
}

// learn calls change with c.mu held, and reports a changed context to OnChange.
func (c *Cluster) learn(change func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	before := c.known
	change()
	if c.config.OnChange != nil && !reflect.DeepEqual(before, c.known) {
		c.config.OnChange(c.known)
	}
}

// probe checks that the node at an address is usable, and returns the nodes that it knows. It learns the revoked keys.
func (c *Cluster) probe(ctx context.Context, address string, timeout time.Duration) ([]login.Node, error) {
	ctx, cancel := transit.WithTimeout(ctx, timeout)
	defer cancel()
	directory, state, err := c.fetchDirectory(ctx, address)
	if err != nil {
		if network, ok := errors.AsType[net.Error](err); ok && network.Timeout() {
			return nil, fmt.Errorf("%w within %v", errSilent, timeout)
		}
		return nil, err
	}
	c.learn(func() {
		trust := c.known.Login.Trust.WithRevoked(directory.Revoked).SettledOn(directory.Authority)
		if len(trust.Revoked) > len(c.known.Login.Trust.Revoked) {
			c.transport.CloseIdleConnections() // One of them may lead to a revoked node.
		}
		c.known.Login.Trust = trust
	})
	next := c.Context().Login
	next.Nodes = directory.Nodes
	switch {
	case state != nil && isRevoked(next.Trust, state.PeerCertificates[0]):
		return nil, errRevoked
	case !next.IsValid():
		return nil, errors.New("the node responded, but its list of nodes is invalid")
	case c.onlyNode != "" && next.Nodes[0].Name != c.onlyNode:
		return nil, fmt.Errorf("it is not the node %s", c.onlyNode)
	}
	return next.Nodes, nil
}

func (c *Cluster) fetchDirectory(ctx context.Context, address string) (login.Directory, *tls.ConnectionState, error) {
	const route = "/rpc/ops.directory"
	var directory login.Directory
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, route, strings.NewReader("[]"))
	if err != nil {
		return directory, nil, err
	}
	request.Header.Set("Content-Type", "application/json")
	response, err := c.sendTo(address, request, true)
	if err != nil {
		return directory, nil, err
	}
	defer response.Body.Close()
	if err := checkResponse(route, response); err != nil {
		return directory, nil, err
	}
	response.Body = http.MaxBytesReader(nil, response.Body, maxDirectorySize)
	if response.StatusCode == http.StatusUnauthorized {
		return directory, nil, cmp.Or(readExpiredToken(response), ErrLoginRefused)
	}
	if response.StatusCode != http.StatusOK {
		return directory, nil, readError(response)
	}
	data, err := io.ReadAll(transit.WatchBody(ctx, response.Body))
	if err != nil {
		return directory, nil, err
	}
	value, err := rpc.ParseJSON(data)
	if err == nil {
		err = rpc.Assign(&directory, value)
	}
	return directory, response.TLS, err
}

// sendTo adds the address and the credentials to a request, and sends it.
func (c *Cluster) sendTo(address string, r *http.Request, isRead bool) (*http.Response, error) {
	to, err := c.destinationOf(address)
	if err != nil {
		return nil, err
	}
	if !to.isPrivate() && !c.Context().Login.Trust.Insecure {
		return nil, errors.New("the login has no TLS and was created without --insecure, so it works only for " +
			"loopback addresses: turn on TLS and create a new login, or create one with token create NAME " +
			"--login --insecure")
	}
	if r.Host != "" && c.isProxied(address) {
		// A proxy routes by the Host header, and the node compares the browser's host with its Origin header.
		r.Header.Set("X-Forwarded-Host", r.Host)
		r.Host = ""
	}
	r.SetBasicAuth(c.config.Username, c.config.Password)
	if isRead {
		r.Header["Idempotency-Key"] = nil // This lets net/http repeat a POST if an idle connection was closed.
	}
	return c.transport.send(to, r, isRead)
}

// isPrivate reports whether requests to all known addresses use TLS or stay on this host.
func (c *Cluster) isPrivate() bool {
	return !slices.ContainsFunc(c.addressesIn(c.Context()), func(address string) bool {
		to, err := c.destinationOf(address)
		return err != nil || !to.isPrivate()
	})
}
