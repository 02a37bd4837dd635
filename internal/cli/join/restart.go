package join

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/http"
	"os"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/supvisors/supvisors/internal/access/listener"
	"github.com/supvisors/supvisors/internal/cluster/node/certs"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/statedir"
	"github.com/supvisors/supvisors/internal/lib/build"
	"github.com/supvisors/supvisors/internal/lib/shellword"
	"github.com/supvisors/supvisors/rpc"
	"github.com/supvisors/supvisors/rules"
)

const (
	// restartTimeout limits the time from the reload until the node is in the cluster.
	restartTimeout = time.Minute
	// callTimeout limits one call to the local daemon.
	callTimeout = 10 * time.Second
	// retryPause is the time between two requests to a restarting daemon, which keeps no connection open.
	retryPause = 100 * time.Millisecond
)

var (
	errNoServer = errors.New("the daemon has neither a socket nor a port: its configuration needs [unix_http_server] " +
		"or [inet_http_server]")
	// errDaemonDown means that no daemon runs, as opposed to one that does not answer.
	errDaemonDown = errors.New("cannot reach the daemon")
)

// localAddress returns the address at which this host reaches its own port.
func localAddress(port config.InetServer) string {
	host := port.Host
	if host == "" || net.ParseIP(host).IsUnspecified() {
		host = "127.0.0.1"
	}
	return net.JoinHostPort(host, strconv.Itoa(port.Port))
}

// clientConfig says how to call the daemon that runs with cfg: at its socket or else at its port. The login is the
// server's own if its password is not a hash, and otherwise that of supervisorctl.
func clientConfig(cfg *config.Config) (server rpc.ClientConfig, err error) {
	var login config.Login
	switch {
	case len(cfg.Unix) > 0:
		server.URL, login = "unix://"+cfg.Unix[0].File, cfg.Unix[0].Login
	case hasPort(cfg):
		server.URL, login = "http://"+localAddress(cfg.Inet[0]), cfg.Inet[0].Login
	default:
		return server, errNoServer
	}
	server.User, server.Password = login.Username, login.Password.Reveal()
	isHash := strings.HasPrefix(server.Password, "{SHA}") || config.IsBcrypt(server.Password)
	if cfg.Ctl != nil && (isHash || server.User == "" && len(cfg.Unix) == 0) {
		server.User, server.Password = cfg.Ctl.Username, cfg.Ctl.Password.Reveal()
	}
	return server, nil
}

// call calls a method of the daemon that runs with cfg.
func call(ctx context.Context, cfg *config.Config, method string, out any, args ...any) error {
	server, err := clientConfig(cfg)
	if err != nil {
		return err
	}
	client, err := rpc.NewClient(server)
	if err != nil {
		return err
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	return client.Call(ctx, method, out, args...)
}

// checkRestart returns an error if a reload could not make the running daemon a node.
func (h *host) checkRestart() error {
	ctx := context.Background()
	port := h.next.Inet[0]
	address := listener.Address{Host: port.Host, Port: port.Port}
	ln, err := address.Listen(ctx)
	switch {
	case err == nil:
		ln.Close()
	case !hasPort(h.cfg):
		return fmt.Errorf("cannot open the port %s: %w. Choose another one with --port", address, errors.Unwrap(err))
	case !errors.Is(err, syscall.EADDRINUSE):
		// A configured port is usually in use by the daemon itself. If it is not, the daemon refuses the reload.
		return fmt.Errorf("cannot open the port %s of %s: %w", address, port.Pos, errors.Unwrap(err))
	}

	var running struct {
		Version string `xmlrpc:"version"`
		Commit  string `xmlrpc:"commit"`
	}
	err = call(ctx, h.cfg, "ops.info", &running)
	if status, ok := errors.AsType[*rpc.StatusError](err); ok && status.Code == http.StatusUnauthorized {
		return errors.New("the daemon asks for a login: " +
			"set username and password of an admin in [supervisorctl], or leave --restart out")
	}
	if h.isDaemonDown(err) {
		return fmt.Errorf("%w: %w. Start it first, or leave --restart out", errDaemonDown, err)
	}
	if errors.Is(err, fs.ErrPermission) { // reportResult advises sudo.
		return fmt.Errorf("cannot reach the daemon: %w", err)
	}
	if err != nil {
		return fmt.Errorf("cannot reach the daemon: %w. Leave --restart out, and restart the daemon yourself", err)
	}
	// A reload keeps the daemon's binary, and another build may not understand the files that this command writes.
	if running.Version != build.Version || running.Commit != build.Commit() {
		return errors.New("the daemon runs a different build than this command: run supervisorctl upgrade first, " +
			"or leave --restart out")
	}
	return h.checkLoginSurvives()
}

// checkDaemonRelease returns an error if the running daemon is too old to become a node. A reload keeps its binary.
func (h *host) checkDaemonRelease() error {
	var running struct {
		Version string `xmlrpc:"version"`
	}
	// A daemon that does not run starts with the installed binary.
	if err := call(context.Background(), h.cfg, "ops.info", &running); err == nil && build.IsTooOld(running.Version) {
		return errors.New(build.Refusal("the daemon", running.Version) + ": stop it, and run this command again")
	}
	return nil
}

// isDaemonDown reports whether a call has failed with callErr because no daemon runs.
func (h *host) isDaemonDown(callErr error) bool {
	_, pid := statedir.Target(h.cfg)
	return pid == 0 && (errors.Is(callErr, errNoServer) || errors.Is(callErr, syscall.ENOENT) ||
		errors.Is(callErr, syscall.ECONNREFUSED))
}

// restartAndWait reloads the daemon unless it already uses the files, and waits until it is in a cluster of at
// least minNodes running nodes.
func (c *command) restartAndWait(h *host, minNodes int) error {
	ctx, cancel := context.WithTimeout(context.Background(), restartTimeout)
	defer cancel()
	if h.edit != nil || !h.servesCertificate(ctx) {
		if err := call(ctx, h.cfg, "supervisor.restart", nil); err != nil {
			return fmt.Errorf("cannot reload the daemon: %w", err)
		}
	}
	fmt.Fprintf(c.out, "Waiting until %s is in the cluster.\n", h.newcomer.Nick)
	obstacle := context.DeadlineExceeded
	for {
		// A daemon may move its state folder when it starts.
		h.stateDir = statedir.Current(h.next)
		err := h.checkInCluster(ctx, minNodes)
		if err == nil {
			return nil
		}
		if ctx.Err() == nil {
			obstacle = err
		}
		select {
		case <-time.After(retryPause):
		case <-ctx.Done():
			return fmt.Errorf("%s is not in the cluster after %.0f s: %w. The daemon's log is %s",
				h.newcomer.Nick, restartTimeout.Seconds(), obstacle, h.next.Supervisord.Logfile)
		}
	}
}

// servesCertificate reports whether the daemon's port has the certificate that is in the state folder. That
// distinguishes the reloaded daemon from the one before.
func (h *host) servesCertificate(ctx context.Context) bool {
	read := func(name string) []byte {
		data, _ := os.ReadFile(h.statePath(name)) // NewNode rejects missing data.
		return data
	}
	node, err := certs.NewNode(read(certs.AuthorityCert), read(certs.NodeCert), read(certs.NodeKey))
	if err != nil {
		return false
	}
	dialer := tls.Dialer{
		NetDialer: &net.Dialer{Timeout: callTimeout},
		Config:    certs.Token{CA: node.Fingerprint()}.ClientTLS(),
	}
	conn, err := dialer.DialContext(ctx, "tcp", localAddress(h.next.Inet[0]))
	if err != nil {
		return false
	}
	defer conn.Close()
	return certs.KeyOf(conn.(*tls.Conn).ConnectionState().PeerCertificates[0]) == node.Key()
}

// checkInCluster returns nil if the daemon is in a cluster of at least minNodes running nodes, which has a Master
// if it can have one yet. Otherwise the error says what is missing.
func (h *host) checkInCluster(ctx context.Context, minNodes int) error {
	if !h.servesCertificate(ctx) {
		return errors.New("the daemon has not opened its port with the new certificate")
	}
	type node struct {
		State string `xmlrpc:"statename"`
	}
	var nodes []node
	if err := call(ctx, h.next, "supvisors.get_all_instances_info", &nodes); err != nil {
		return err
	}
	nodes = slices.DeleteFunc(nodes, func(n node) bool { return n.State != "RUNNING" })
	if len(nodes) < minNodes {
		return fmt.Errorf("the cluster members cannot reach this node, or it cannot reach them. %s. "+
			"If this node was removed, run supervisorctl undrain %s here", h.adviseOnPort(),
			shellword.Quote(h.newcomer.Nick))
	}
	if minNodes > 1 {
		if err := h.checkReached(ctx); err != nil {
			return err
		}
	}
	// With other synchro_options, the election may wait for hosts that can only join after this command.
	if !slices.Equal(h.next.Supvisors.SynchroOptions, []rules.SyncOption{rules.SyncList, rules.SyncTimeout}) {
		return nil
	}
	var cluster struct {
		State string `xmlrpc:"fsm_statename"`
	}
	if err := call(ctx, h.next, "supvisors.get_supvisors_state", &cluster); err != nil {
		return err
	}
	if !slices.Contains([]string{"DISTRIBUTION", "OPERATION", "CONCILIATION"}, cluster.State) {
		return fmt.Errorf("the cluster is in the state %s", cluster.State)
	}
	return nil
}

// hasNewNick reports whether the cluster of the running daemon lacks the nick with which this host joins. The daemon of a
// clone that has just been renamed may still take part under the names of its original.
func (h *host) hasNewNick() bool {
	type node struct {
		Nick string `xmlrpc:"nick_identifier"`
	}
	var nodes []node
	err := call(context.Background(), h.next, "supvisors.get_all_instances_info", &nodes)
	return err == nil && !slices.Contains(nodes, node{Nick: h.newcomer.Nick})
}
