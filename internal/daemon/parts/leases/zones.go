package leases

import (
	"encoding/base64"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/cluster/lease"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/process/schedule"
)

// A job under a lease keeps the time zone of the node that first scheduled it, so that a failover does not change its
// hours. The zone is part of the job's lease.History, and applies unless the job has schedule_timezone.

// storeZone stores this node's time zone for a job that this node is to run, unless the job already has a zone. The
// node's copy of the lease history must be current, because an outdated copy may lack a zone that another node stored.
func (d *driver) storeZone(ns process.Namespec, o process.Ownership) {
	isChosen := o.Leased && o.RunsOn == "" && !o.Unplaced
	if !isChosen || !o.Job.IsCurrent || o.Job.Zone != (schedule.HostZone{}) {
		return
	}
	if p, err := d.deps.supervisor.Process(ns); err != nil || p.Spec.Timezone != "" {
		return
	}
	choice := lease.ZoneChoice{Zone: d.localZone, Clock: time.Now().UnixMicro(), Node: d.deps.Cluster.Nick()}
	d.histories.add(lease.Histories{ns.String(): {Zone: choice}})
	d.wakeLoop()
}

// describeZone returns the time zone that package time has loaded under a name, such as that of time.Local. It prefers
// a name from the tz database to the content of a file, because a name follows later changes of the law.
func describeZone(name string) schedule.HostZone {
	if name == "Local" {
		name = "/etc/localtime"
	}
	if !filepath.IsAbs(name) {
		return schedule.HostZone{Name: name}
	}
	target, _ := os.Readlink(name) // A file that is no link has no target.
	if _, zone, found := strings.Cut(target, "zoneinfo/"); found {
		return schedule.HostZone{Name: strings.TrimPrefix(zone, "posix/")}
	}
	data, err := os.ReadFile(name)
	if err != nil {
		return schedule.HostZone{Name: "UTC"} // Package time does the same.
	}
	return schedule.HostZone{File: base64.StdEncoding.EncodeToString(data)}
}
