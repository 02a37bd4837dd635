package stats

import (
	"errors"
	"fmt"
	"io/fs"
	"net"
	"runtime"
	"sync/atomic"
	"time"

	"github.com/prometheus/procfs"
	"github.com/prometheus/procfs/blockdevice"
)

// hostSampler measures the host and averages the measurements over each integration period.
type hostSampler struct {
	proc      string
	container container
	nics      func() ([]net.Interface, error)
	usage     *diskUsage
	cores     atomic.Int32
	periods   []*hostPeriod
	publish   func(Sample)
}

// hostMeasure is one reading of the kernel's counters.
type hostMeasure struct {
	at  instant
	cpu map[int64]cpuTimes // keyed by processor number
	// quota is the container's CPU limit in processors, or 0 if there is none.
	quota float64
	// work is the container's CPU time in seconds. It is read only if there is a quota.
	work  float64
	mem   Float // percent
	net   map[string]transfer
	disk  map[string]transfer
	usage map[string]Float // percent
	// readOnly lists the mount points of read-only file systems.
	readOnly []string
}

type cpuTimes struct{ work, idle float64 } // seconds

type transfer struct{ in, out uint64 } // bytes

func newHostSampler(cfg Config, failures *failures) *hostSampler {
	h := &hostSampler{
		proc:      cfg.Proc,
		container: container(cfg.Cgroups),
		nics:      net.Interfaces,
		usage:     newDiskUsage(failures),
		publish:   cfg.Publish,
	}
	h.cores.Store(int32(h.countCores()))
	for _, period := range cfg.Periods {
		h.periods = append(h.periods, &hostPeriod{
			identifier: cfg.Identifier, period: period, samples: series[HostSample]{depth: cfg.Depth},
		})
	}
	return h
}

// countCores returns the number of processors that are online, or that the container may use.
func (h *hostSampler) countCores() int {
	if proc, err := procfs.NewFS(h.proc); err == nil {
		if times, err := h.readCPU(proc); err == nil && len(times) > 0 {
			return h.container.cores(len(times))
		}
	}
	return runtime.NumCPU()
}

func (h *hostSampler) sample(at instant) error {
	m, err := h.measure(at)
	if err != nil {
		return err
	}
	h.cores.Store(int32(h.container.cores(len(m.cpu))))
	for _, p := range h.periods {
		if sample, over := p.push(m); over {
			h.publish(sample)
		}
	}
	return nil
}

func (h *hostSampler) history(period time.Duration) []HostSample {
	for _, p := range h.periods {
		if p.period == period {
			return p.samples.all()
		}
	}
	return nil
}

func (h *hostSampler) reset() {
	for _, p := range h.periods {
		p.last = nil
		p.samples.clear()
	}
}

func (h *hostSampler) measure(at instant) (*hostMeasure, error) {
	proc, err := procfs.NewFS(h.proc)
	if err != nil {
		return nil, err
	}
	m, err := h.measureCPUAndMemory(proc, at)
	if err != nil {
		return nil, err
	}
	m.net, err = h.readNet(proc)
	if err != nil {
		return nil, fmt.Errorf("read network interfaces: %w", err)
	}
	m.disk, err = h.readDisks()
	if err != nil {
		return nil, fmt.Errorf("read block devices: %w", err)
	}
	mounts, readOnly, err := partitions(proc, h.proc)
	if err != nil {
		return nil, fmt.Errorf("read mounts: %w", err)
	}
	m.usage = h.usage.measure(mounts)
	m.readOnly = readOnly
	return m, nil
}

func (h *hostSampler) measureCPUAndMemory(proc procfs.FS, at instant) (*hostMeasure, error) {
	m := &hostMeasure{at: at, quota: h.container.quota()}
	var err error
	m.cpu, err = h.readCPU(proc)
	if err != nil {
		return nil, fmt.Errorf("read processor times: %w", err)
	}
	if m.quota > 0 {
		m.work = h.container.cpuSeconds()
	}
	m.mem, err = h.readMemory(proc)
	if err != nil {
		return nil, fmt.Errorf("read memory: %w", err)
	}
	return m, nil
}

func (h *hostSampler) readCPU(proc procfs.FS) (map[int64]cpuTimes, error) {
	stat, err := proc.Stat()
	if err != nil {
		return nil, err
	}
	times := make(map[int64]cpuTimes, len(stat.CPU))
	owned := h.container.allowedCPUs()
	// The kernel includes guest time in User and Nice, so it is not added separately.
	for number, s := range stat.CPU {
		if !owned(number) {
			continue
		}
		times[number] = cpuTimes{
			work: s.User + s.Nice + s.System + s.IRQ + s.SoftIRQ + s.Steal,
			idle: s.Idle + s.Iowait,
		}
	}
	return times, nil
}

// readMemory returns the percentage of memory that is unavailable to new programs. Caches count as available.
func (h *hostSampler) readMemory(proc procfs.FS) (Float, error) {
	used, total, err := h.readMemoryBytes(proc)
	if err != nil {
		return 0, err
	}
	return percent(used, total), nil
}

func (h *hostSampler) readMemoryBytes(proc procfs.FS) (used, total float64, err error) {
	m, err := proc.Meminfo()
	if err != nil {
		return 0, 0, err
	}
	value := func(p *uint64) float64 {
		if p == nil {
			return 0
		}
		return float64(*p)
	}
	total = value(m.MemTotalBytes)
	available := value(m.MemAvailableBytes)
	if used, limit, limited := h.container.memory(total); limited {
		return used, limit, nil
	}
	// Kernels before Linux 3.14 do not report MemAvailable.
	if m.MemAvailableBytes == nil {
		available = value(m.MemFreeBytes) + value(m.BuffersBytes) + value(m.CachedBytes)
	}
	// Some containers report their own total together with the host's available memory.
	if available > total {
		available = value(m.MemFreeBytes)
	}
	return max(0, total-available), total, nil
}

// readNet returns the counters of the interfaces that are running.
func (h *hostSampler) readNet(proc procfs.FS) (map[string]transfer, error) {
	counters, err := proc.NetDev()
	if err != nil {
		return nil, err
	}
	nics, err := h.nics()
	if err != nil {
		return nil, err
	}
	running := map[string]transfer{}
	for _, nic := range nics {
		if line, known := counters[nic.Name]; known && nic.Flags&net.FlagRunning != 0 {
			running[nic.Name] = transfer{in: line.RxBytes, out: line.TxBytes}
		}
	}
	return running, nil
}

// readDisks returns the counters of all block devices. A kernel without block devices has no diskstats file.
func (h *hostSampler) readDisks() (map[string]transfer, error) {
	// NewFS requires a sysfs path, but nothing is read from it.
	proc, err := blockdevice.NewFS(h.proc, h.proc)
	if err != nil {
		return nil, err
	}
	stats, err := proc.ProcDiskstats()
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	devices := make(map[string]transfer, len(stats))
	for _, s := range stats {
		devices[s.DeviceName] = transfer{in: s.ReadSectors * procfs.SectorSize, out: s.WriteSectors * procfs.SectorSize}
	}
	return devices, nil
}
