package lint

import (
	"context"
	"errors"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/config/ini"
)

const clusterSection = "rpcinterface:supvisors"

// lookupTimeout limits the total time for all DNS lookups.
const lookupTimeout = 2 * time.Second

// peer is a host that the configuration names as a node.
type peer struct {
	key, host string
	addresses []net.IP
	unknown   bool // unknown is true only if DNS answered that the name does not exist.
}

// checkCluster checks that the host names of the nodes resolve, and that other nodes can reach this node's
// port.
func checkCluster(ctx context.Context, s *source) {
	if !s.doc.Has(clusterSection) {
		return
	}
	cluster := s.section(clusterSection)
	peers := cluster.peers()
	s.resolve(ctx, peers)
	other := ""
	for _, p := range peers {
		if p.unknown {
			cluster.warn(p.key,
				"%s does not resolve on this machine: correct the name, or add it to the DNS or /etc/hosts", p.host)
		}
		local := isLoopback(p.host) || len(p.addresses) > 0 &&
			!slices.ContainsFunc(p.addresses, func(ip net.IP) bool { return !ip.IsLoopback() })
		if !local && !strings.EqualFold(p.host, s.Name) && other == "" {
			other = p.host
		}
	}
	for _, e := range s.servers() {
		if e.path != "" {
			continue
		}
		if isLoopback(e.host) && other != "" {
			e.warn("port",
				"only this machine can reach this port, but the cluster has other hosts, such as %s: "+
					"write port=*:%d, or the address of this host",
				other, e.port)
		}
		break // The cluster only uses the first TCP server.
	}
}

// peers returns the hosts of supvisors_list and join, each once.
func (s *section) peers() (all []peer) {
	add := func(key, host string) {
		if host != "" && !slices.ContainsFunc(all, func(p peer) bool { return p.host == host }) {
			all = append(all, peer{key: key, host: host})
		}
	}
	list, _ := s.option("supvisors_list")
	for _, item := range ini.List(list.Text) {
		if instance, err := config.ParseInstance(item, 1, 0); err == nil {
			add("supvisors_list", instance.Host)
		}
	}
	list, _ = s.option("join")
	for _, item := range ini.List(list.Text) {
		host, _, err := net.SplitHostPort(item)
		if err != nil {
			host = item
		}
		add("join", host)
	}
	return all
}

// resolve looks up the host names of the peers concurrently. It skips IP addresses and the local host.
func (s *source) resolve(ctx context.Context, peers []peer) {
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	var lookups sync.WaitGroup
	for i := range peers {
		p := &peers[i]
		if net.ParseIP(p.host) != nil || p.host == "localhost" || strings.EqualFold(p.host, s.Name) {
			continue
		}
		lookups.Go(func() {
			var err error
			p.addresses, err = s.Lookup(ctx, p.host)
			var dns *net.DNSError
			p.unknown = errors.As(err, &dns) && dns.IsNotFound
		})
	}
	lookups.Wait()
}
