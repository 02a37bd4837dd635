package stats

import (
	"slices"
	"time"

	"github.com/prometheus/procfs"
)

// maxMeteredDisks is the largest number of file systems in a HostUsage.
const maxMeteredDisks = 16

// HostUsage is the resource usage of the host, in percent. In a container with limits, CPU and Memory are
// relative to those limits.
type HostUsage struct {
	CPU    float64 // mean of all processors since the previous measurement; -1 if there was none
	Memory float64
	Disks  map[string]float64 // used space by mount point; a file system that does not answer is missing
}

// A HostMeter measures the host on demand, whether or not a Collector runs. It is not safe for concurrent use.
type HostMeter struct {
	sampler hostSampler
	last    *hostMeasure // nil before the first measurement
}

// NewHostMeter returns a HostMeter for the host or container of this process.
func NewHostMeter() *HostMeter { return newHostMeter(procfs.DefaultMountPoint, "/sys/fs/cgroup") }

func newHostMeter(proc string, cgroups container) *HostMeter {
	return &HostMeter{sampler: hostSampler{proc: proc, container: cgroups, usage: newDiskUsage(nil)}}
}

// Measure returns the current usage of the host. It waits at most statfsTimeout for the file systems.
func (m *HostMeter) Measure() (HostUsage, error) {
	proc, err := procfs.NewFS(m.sampler.proc)
	if err != nil {
		return HostUsage{}, err
	}
	present, err := m.sampler.measureCPUAndMemory(proc, instant{time: time.Now()})
	if err != nil {
		return HostUsage{}, err
	}
	use := HostUsage{CPU: -1, Memory: float64(present.mem), Disks: map[string]float64{}}
	if m.last != nil {
		use.CPU = float64(present.loadsSince(m.last, present.at.time.Sub(m.last.at.time).Seconds())[0])
	}
	m.last = present
	for point, used := range m.sampler.usage.measure(m.listDisks(proc)) {
		use.Disks[point] = float64(used)
	}
	return use, nil
}

// listDisks returns one mount point for each writable file system. It always includes "/", which is not backed
// by a device in a container.
func (m *HostMeter) listDisks(proc procfs.FS) []string {
	mounts, _ := deviceMounts(proc, m.sampler.proc) // If the mounts cannot be read, the root remains.
	points := []string{"/"}
	isListed := map[string]bool{} // by device number
	if i := slices.IndexFunc(mounts, func(mount *procfs.MountInfo) bool { return mount.MountPoint == "/" }); i >= 0 {
		isListed[mounts[i].MajorMinorVer] = true
	}
	for _, mount := range mounts {
		point := unescape.Replace(mount.MountPoint)
		if isReadOnly(mount) || isListed[mount.MajorMinorVer] || slices.Contains(points, point) {
			continue
		}
		isListed[mount.MajorMinorVer] = true
		points = append(points, point)
	}
	return points[:min(len(points), maxMeteredDisks)]
}
