package balena

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/heartbeat/health"
	"github.com/supvisors/supvisors/rest/device"
)

// minApply is what is allowed at least to an apply.
const minApply = 30 * time.Second

// Health implements device.Device.
func (d *Device) Health() (h device.Health) {
	for _, c := range d.cfg.Health() {
		h.Checks = append(h.Checks, device.Check(c))
	}
	return h
}

// Checks are those of the device itself: update and report.
func (d *Device) Checks() []health.Check {
	return []health.Check{d.checkUpdate(time.Now()), d.checkReport()}
}

func (d *Device) checkUpdate(now time.Time) health.Check {
	s := d.update.status()
	c := health.Check{Name: "update", OK: true, Detail: "no update is under way"}
	if s.running {
		c.Age = now.Sub(s.begun)
		c.Detail = "an update is under way"
		if limit := 2 * max(d.options.UpdatePollInterval, s.limit, minApply); c.Age > limit {
			c.OK, c.Detail = false, fmt.Sprintf("an update is under way for more than %s", limit)
		}
	}
	return c
}

// checkReport looks at peers that could have the state of this node and do not take it. That the network is bad is no illness of the node.
func (d *Device) checkReport() health.Check {
	c := health.Check{Name: "report", OK: true, Detail: "the peers that can be reached know the state of this node"}
	reach := d.Reach()
	switch {
	case d.cluster == nil:
		c.Detail = "there is no cluster"
		return c
	case !reach.On:
		c.Detail = "the reachability probe is off"
		return c
	case !reach.When.IsZero():
		c.Age = time.Since(reach.When)
	}
	var names []string
	for name, rounds := range *d.probe.unread.Load() {
		if rounds > maxUnread {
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
