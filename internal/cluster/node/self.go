package node

import (
	"bytes"
	"context"
	"fmt"
	"net"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
)

const (
	// lookupTimeout limits the total time of the DNS lookups that the node can start without.
	lookupTimeout = 2 * time.Second
	// slowLookupTimeout limits the DNS lookups that the node needs to start.
	slowLookupTimeout = 30 * time.Second
)

// selectLocal returns the instances for which isSelf is true. If lookupTimeout passes without a match, it tries again
// with slowLookupTimeout. The lookups run side by side, so that the names of other hosts cannot use up the time.
func selectLocal(
	ctx context.Context, instances []cluster.Identity, isSelf func(context.Context, cluster.Identity) bool,
) (found []cluster.Identity) {
	for _, timeout := range []time.Duration{lookupTimeout, slowLookupTimeout} {
		deadline := time.Now().Add(timeout)
		ctx, cancel := context.WithDeadline(ctx, deadline)
		matches := make([]bool, len(instances))
		var lookups sync.WaitGroup
		for i, id := range instances {
			lookups.Go(func() { matches[i] = isSelf(ctx, id) })
		}
		lookups.Wait()
		cancel()
		for i, id := range instances {
			if matches[i] {
				found = append(found, id)
			}
		}
		if len(found) > 0 || time.Now().Before(deadline) {
			break
		}
	}
	return found
}

// FindSelf returns the entry of supvisors_list that describes this node. That entry has the given HTTP port,
// and its host is an address, name or alias of this host. If several entries match, the address on which this
// node listens decides.
func FindSelf(ctx context.Context, instances []cluster.Identity, address string, port int) (cluster.Identity, error) {
	found := selectLocal(ctx, instances, func(ctx context.Context, id cluster.Identity) bool {
		return id.Port == port && isLocal(ctx, id.Host)
	})
	if len(found) > 1 {
		ctx, cancel := context.WithTimeout(ctx, slowLookupTimeout)
		defer cancel()
		listens := slices.DeleteFunc(slices.Clone(found), func(id cluster.Identity) bool {
			return !hasAddress(ctx, id.Host, net.ParseIP(address))
		})
		if len(listens) == 1 {
			found = listens
		}
	}
	switch len(found) {
	case 0:
		names := make([]string, len(instances))
		for i, id := range instances {
			names[i] = id.Identifier
		}
		return cluster.Identity{},
			fmt.Errorf("could not find the Supvisors in supvisors_list: none of %s is this host with port %d",
				strings.Join(names, ", "), port)
	case 1:
		return found[0], nil
	}
	names := make([]string, len(found))
	for i, id := range found {
		names[i] = id.Identifier
	}
	return cluster.Identity{}, fmt.Errorf("multiple candidates for the Supvisors identifiers=%v", names)
}

func hasAddress(ctx context.Context, host string, ip net.IP) bool {
	addrs, err := net.DefaultResolver.LookupIPAddr(ctx, host)
	return err == nil && slices.ContainsFunc(addrs, func(a net.IPAddr) bool { return a.IP.Equal(ip) })
}

// isLocal reports whether a host name or address refers to this host.
func isLocal(ctx context.Context, host string) bool {
	if name, err := os.Hostname(); err == nil && strings.EqualFold(name, host) {
		return true
	}
	local, err := net.InterfaceAddrs()
	if err != nil {
		return false
	}
	addrs, err := net.DefaultResolver.LookupIPAddr(ctx, host)
	if err != nil {
		return false
	}
	return slices.ContainsFunc(addrs, func(a net.IPAddr) bool {
		return a.IP.IsLoopback() || slices.ContainsFunc(local, func(l net.Addr) bool {
			network, ok := l.(*net.IPNet)
			return ok && network.IP.Equal(a.IP)
		})
	})
}

// LocalNetwork describes the network interfaces of this host, except loopback.
func LocalNetwork(ctx context.Context) *cluster.Network {
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	n := &cluster.Network{MachineID: "00:00:00:00:00:00", FQDN: "localhost", Addresses: map[string]cluster.Address{}}
	if name, err := os.Hostname(); err == nil {
		n.FQDN = name
		if cname, err := net.DefaultResolver.LookupCNAME(ctx, name); err == nil && cname != "" {
			n.FQDN = strings.TrimSuffix(cname, ".")
		}
	}
	interfaces, err := net.Interfaces()
	if err != nil {
		return n
	}
	first := true
	for _, i := range interfaces {
		a, ok := addressOf(ctx, i)
		if !ok {
			continue
		}
		n.Addresses[i.Name] = a
		// Only interfaces with an IPv4 address supply the machine ID, because an unused interface may have the
		// same MAC address on many hosts.
		if first && len(i.HardwareAddr) == 6 && !bytes.Equal(i.HardwareAddr, make([]byte, 6)) {
			n.MachineID = i.HardwareAddr.String()
			first = false
		}
	}
	return n
}

// addressOf describes the first IPv4 address of an interface.
func addressOf(ctx context.Context, i net.Interface) (cluster.Address, bool) {
	addrs, err := i.Addrs()
	if err != nil {
		return cluster.Address{}, false
	}
	for _, addr := range addrs {
		network, ok := addr.(*net.IPNet)
		if !ok || network.IP.To4() == nil || network.IP.IsLoopback() {
			continue
		}
		ip := network.IP.String()
		a := cluster.Address{
			HostName: ip,
			Aliases:  []string{},
			IPv4:     []string{ip},
			NIC:      cluster.NIC{Name: i.Name, Address: ip, Netmask: net.IP(network.Mask).String()},
		}
		if names, err := net.DefaultResolver.LookupAddr(ctx, ip); err == nil && len(names) > 0 {
			a.HostName = strings.TrimSuffix(names[0], ".")
			for _, alias := range names[1:] {
				a.Aliases = append(a.Aliases, strings.TrimSuffix(alias, "."))
			}
		}
		return a, true
	}
	return cluster.Address{}, false
}
