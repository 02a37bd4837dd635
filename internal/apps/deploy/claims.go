package deploy

import (
	"fmt"
	"net"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process"
)

// A resource is something that only one app should use. Both fields appear in messages.
type resource struct{ kind, name string }

// claims maps each resource to the apps that use it.
type claims map[resource][]string

// A clash is a resource with several apps.
type clash struct {
	resource
	apps []string
}

func (r resource) String() string { return fmt.Sprintf("the %s %s", r.kind, r.name) }

func (c claims) add(app string, resources ...resource) {
	for _, r := range resources {
		if app != "" && !slices.Contains(c[r], app) {
			c[r] = append(c[r], app)
		}
	}
}

// clusterResources returns the resources of some groups that are the same on all nodes.
func clusterResources(groups ...config.Group) (found []resource) {
	for _, g := range groups {
		for _, spec := range g.SpecsToCheck() {
			for _, service := range spec.Services {
				found = append(found, resource{kind: "service", name: strings.ToLower(service.Name)})
			}
			for _, address := range spec.Addresses {
				found = append(found, resource{kind: "floating address", name: address.IP})
			}
		}
	}
	return found
}

// findClaims returns the claims of the apps that a node runs with cfg.
func findClaims(cfg *config.Config) claims {
	c := claims{}
	for _, t := range cfg.Templates {
		c.addFile(cfg, t.App.Name, t.Target)
	}
	for _, g := range cfg.Groups {
		if g.App == "" {
			continue
		}
		c.add(g.App, clusterResources(g)...)
		for _, spec := range g.Specs {
			c.addPaths(cfg, spec)
			if t := g.Template(spec.Name); t != nil && !t.HasAutoPort {
				c.addPorts(spec, t.Port)
			}
		}
	}
	return c
}

func (c claims) addPaths(cfg *config.Config, spec *process.Spec) {
	app := spec.App.Name
	for _, file := range slices.Concat(spec.Stdout.Files(), spec.Stderr.Files()) {
		c.addFile(cfg, app, file)
	}
	for _, socket := range spec.Sockets {
		c.addFile(cfg, app, socket.Address)
	}
	for _, folder := range spec.Protection.State {
		c.add(app, resource{kind: "state_directory", name: folder})
	}
	for _, folder := range spec.Protection.Runtime {
		c.add(app, resource{kind: "runtime_directory", name: folder})
	}
}

// addPorts claims the ports of a replica. firstPort is the port option of its program, or 0.
func (c claims) addPorts(spec *process.Spec, firstPort int) {
	add := func(port string) { c.add(spec.App.Name, resource{kind: "port", name: port}) }
	if firstPort != 0 {
		add(strconv.Itoa(firstPort + spec.Index))
	}
	// Programs that listen on different addresses can have the same port.
	hasOwnAddress := len(spec.Addresses) > 0
	for _, socket := range spec.Sockets {
		host, port, err := net.SplitHostPort(socket.Address)
		switch {
		case err != nil:
		case slices.Contains([]string{"", "0.0.0.0", "::", "127.0.0.1", "localhost"}, host):
			add(port)
		default:
			hasOwnAddress = true
		}
	}
	for _, service := range spec.Services {
		if service.Port != 0 && !hasOwnAddress {
			add(strconv.Itoa(service.Port))
		}
	}
}

// addFile claims a file for an app, and for the app in whose path it lies. It ignores devices such as /dev/stdout.
func (c claims) addFile(cfg *config.Config, app, file string) {
	file = filepath.Clean(file)
	isDevice := filepath.Dir(file) == "/dev" || strings.HasPrefix(file, "/dev/fd/") || strings.HasPrefix(file, "/proc/")
	if !filepath.IsAbs(file) || isDevice {
		return
	}
	r := resource{kind: "file", name: file}
	c.add(app, r)
	for _, owner := range cfg.Apps {
		if strings.HasPrefix(file, owner.Path+"/") {
			c.add(owner.Name, r)
		}
	}
}

// clashes returns the resources with several apps, in a stable order.
func (c claims) clashes() (found []clash) {
	for r, apps := range c {
		if len(apps) > 1 {
			found = append(found, clash{resource: r, apps: slices.Sorted(slices.Values(apps))})
		}
	}
	slices.SortFunc(found, func(a, b clash) int { return strings.Compare(a.String(), b.String()) })
	return found
}
