package discovery

import "github.com/supvisors/supvisors/internal/process"

// fitness says how well a process can serve clients. The endpoints of a service are its fittest processes.
type fitness int

const (
	// unfit processes are never endpoints.
	unfit fitness = iota
	// lastResort processes fail their ready_check. If all processes of a service do, the cause is probably one that
	// they share, such as a database, and an empty service would also break the requests that still work.
	lastResort
	healthy
)

func fitnessOf(state process.State, isHealthy, isUnready bool) fitness {
	switch {
	case state != process.Running:
		return unfit
	case isHealthy:
		return healthy
	case isUnready:
		return lastResort
	}
	return unfit
}

// candidates collects the fittest processes of each service.
type candidates map[string]fittest

type fittest struct {
	fitness   fitness
	endpoints []Endpoint
}

// add registers the services that a process offers, even if the process is unfit.
func (c candidates) add(offered []process.Service, e Endpoint, f fitness) {
	for _, service := range offered {
		best := c[service.Name]
		if f > best.fitness {
			best = fittest{fitness: f}
		}
		if f == best.fitness && f != unfit {
			e.Service = service.Name
			e.Port = service.Port
			best.endpoints = append(best.endpoints, e)
		}
		c[service.Name] = best
	}
}

func (c candidates) services() Services {
	all := make(Services, len(c))
	for name, best := range c {
		all[name] = best.endpoints
	}
	return all
}
