package config

import (
	"context"
	"net"
	"net/url"
	"slices"
	"strconv"
	"time"

	"github.com/supvisors/supvisors/internal/config/ini"
)

// hostLookupTimeout limits the name lookups of SocketForLockedPort.
const hostLookupTimeout = 2 * time.Second

// SocketForLockedPort returns the Unix socket of the daemon that the file at path configures, if serverURL names a
// tokens_only port of that daemon and the user cannot log in there. The user may be empty. Unlike LoadCtl, it follows
// [include], because that is where "cluster init" puts its settings.
func SocketForLockedPort(path, serverURL, user string) (socket UnixServer, ok bool) {
	target, err := url.Parse(serverURL)
	if err != nil || path == "" || target.Port() == "" || target.User != nil || user == TokenUser {
		return socket, false
	}
	l, err := newLoader(path, Flags{})
	if err != nil {
		return socket, false
	}
	l.doc, err = ini.Load(path, l.globalVars())
	if err != nil || l.doc.Has("user:"+user) {
		return socket, false
	}
	ports, sockets := l.readServers()
	cluster := l.readSupvisors(ports)
	isLocked := func(port InetServer) bool {
		l.applyLoginDefault(&port, cluster)
		return port.TokensOnly && port.Username == "" && strconv.Itoa(port.Port) == target.Port() &&
			port.listensAt(target.Hostname())
	}
	if len(sockets) == 0 || !slices.ContainsFunc(ports, isLocked) {
		return socket, false
	}
	return sockets[0], true
}

// listensAt reports whether host names an address of this machine on which the server listens.
func (i InetServer) listensAt(host string) bool {
	ctx, cancel := context.WithTimeout(context.Background(), hostLookupTimeout)
	defer cancel()
	// A failed lookup leaves no address that could match.
	targets, _ := net.DefaultResolver.LookupIP(ctx, "ip", host)
	if i.Host == "" || net.ParseIP(i.Host).IsUnspecified() {
		return slices.ContainsFunc(targets, isOwnAddress)
	}
	bound, _ := net.DefaultResolver.LookupIP(ctx, "ip", i.Host)
	return slices.ContainsFunc(targets, func(ip net.IP) bool { return slices.ContainsFunc(bound, ip.Equal) })
}

func isOwnAddress(ip net.IP) bool {
	own, _ := net.InterfaceAddrs() // Without the list, only the loopback addresses count.
	return ip.IsLoopback() || ip.IsUnspecified() || slices.ContainsFunc(own, func(a net.Addr) bool {
		network, ok := a.(*net.IPNet)
		return ok && network.IP.Equal(ip)
	})
}
