package horizon

import (
	"maps"
	"net"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/process"
)

// Environment returns the variables that the processes of a group get after their own, "NAME=value". They must be asked for at each start.
// It never waits.
func (a *Agent) Environment(group string) []string {
	variables := map[string]string{}
	inject := a.options.Injects(group)
	if inject {
		n := a.Node()
		variables["HZN_HOST_IPS"] = strings.Join(hostAddresses(), ",")
		variables["HZN_DEVICE_ID"], variables["HZN_NODE_ID"] = n.ID, n.ID
		variables["HZN_ORGANIZATION"], variables["HZN_PATTERN"] = a.options.Organization, n.Pattern
		variables["HZN_AGREEMENTID"] = a.cfg.History.Starting(group)
	}
	settings := a.Settings()
	maps.Copy(variables, settings.Environment(a.application(group), inject))
	var env []string
	for _, name := range slices.Sorted(maps.Keys(variables)) {
		env = append(env, name+"="+variables[name])
	}
	return env
}

// SyslogName returns what begins the lines of a process in the syslog: where it gets the HZN_ variables, what hzn looks for there.
func (a *Agent) SyslogName(ns process.Namespec) string {
	if !a.options.Injects(ns.Group) {
		return ns.Process
	}
	return "workload-" + a.cfg.History.Instance(ns.Group) + "_" + ns.Process
}

// hostAddresses are the IPv4 addresses of the host.
func hostAddresses() (addresses []string) {
	all, err := net.InterfaceAddrs()
	if err != nil { // there is no network to tell of
		return nil
	}
	for _, one := range all {
		if n, ok := one.(*net.IPNet); ok && n.IP.To4() != nil {
			addresses = append(addresses, n.IP.String())
		}
	}
	return addresses
}
