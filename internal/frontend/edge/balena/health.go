package balena

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/daemon/health"
	"github.com/supvisors/supvisors/rest/device"
)

// minUpdateTimeout is the minimum time allowed for an update. The health check fails after twice the allowed
// time.
const minUpdateTimeout = 30 * time.Second

// Health implements device.Device.
func (d *Device) Health() (h device.Health) {
	for _, c := range d.cfg.Health() {
		h.Checks = append(h.Checks, device.Check(c))
	}
	return h
}

// Checks returns the two health checks of the device API, "update" and "report".
func (d *Device) Checks() []health.Check {
	return []health.Check{d.checkUpdate(time.Now()), d.checkReport()}
}

func (d *Device) checkUpdate(now time.Time) health.Check {
	s := d.update.status()
	c := health.Check{Name: "update", OK: true, Detail: "no update is under way"}
	if s.running {
		c.Age = now.Sub(s.startedAt)
		c.Detail = "an update is under way"
		if limit := 2 * max(d.options.UpdatePollInterval, s.stopTimeout, minUpdateTimeout); c.Age > limit {
			c.OK, c.Detail = false, fmt.Sprintf("an update is under way for more than %s", limit)
		}
	}
	return c
}

// checkReport fails if reachable peers do not replicate the state of this node. Unreachable peers are ignored,
// because a bad network does not make this node unhealthy.
func (d *Device) checkReport() health.Check {
	c := health.Check{Name: "report", OK: true, Detail: "the peers that can be reached know the state of this node"}
	reach := d.Reach()
	switch {
	case !d.canHavePeers():
		c.Detail = "there is no cluster"
		return c
	case !reach.On:
		c.Detail = "the reachability probe is off"
		return c
	case !reach.When.IsZero():
		c.Age = time.Since(reach.When)
	}
	var names []string
	for name, rounds := range *d.probe.laggingRounds.Load() {
		if rounds > maxLaggingRounds {
			names = append(names, name)
		}
	}
	if len(names) > 0 {
		slices.Sort(names)
		c.OK, c.Detail = false, "peers that can be reached do not get the state of this node: "+
			strings.Join(names, ", ")
	}
	return c
}
