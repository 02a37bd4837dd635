package horizon

import (
	"maps"
	"net"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/process"
)

// Environment returns the variables to add to the processes of a group, as "NAME=value". Call it for each
// start, because the values change. It never blocks.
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

// SyslogName returns the syslog tag of a process. If the process gets the HZN_ variables, the tag has the
// format that Open Horizon's hzn command searches for.
func (a *Agent) SyslogName(ns process.Namespec) string {
	if !a.options.Injects(ns.Group) {
		return ns.Process
	}
	return "workload-" + a.cfg.History.Instance(ns.Group) + "_" + ns.Process
}

// hostAddresses returns the IPv4 addresses of the host, or nil if they cannot be listed.
func hostAddresses() (addresses []string) {
	all, err := net.InterfaceAddrs()
	if err != nil {
		return nil
	}
	for _, one := range all {
		if n, ok := one.(*net.IPNet); ok && n.IP.To4() != nil {
			addresses = append(addresses, n.IP.String())
		}
	}
	return addresses
}
