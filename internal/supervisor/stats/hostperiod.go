package stats

import (
	"maps"
	"slices"
	"time"
)

// hostPeriod averages host measurements over one integration period. An interval ends with the first
// measurement that is at least a period after its start.
type hostPeriod struct {
	identifier string
	period     time.Duration
	// start is the time of the first measurement.
	start instant
	// last is the measurement at the start of the current interval.
	last    *hostMeasure
	samples series[HostSample]
}

// push adds a measurement. If that completes an interval, push returns the sample and true.
func (p *hostPeriod) push(m *hostMeasure) (HostSample, bool) {
	if p.last == nil {
		p.start = m.at
		p.last = m
		return HostSample{}, false
	}
	if m.at.time.Sub(p.last.at.time) < p.period {
		return HostSample{}, false
	}
	seconds := m.at.secondsSince(p.last.at)
	sample := HostSample{
		Identifier:   p.identifier,
		NowMonotonic: m.at.mono,
		TargetPeriod: Float(p.period.Seconds()),
		Period:       [2]Float{Float(p.last.at.secondsSince(p.start)), Float(m.at.secondsSince(p.start))},
		CPU:          m.loadsSince(p.last, seconds),
		Mem:          m.mem,
		NetIO:        rates(p.last.net, m.net, seconds),
		DiskIO:       rates(p.last.disk, m.disk, seconds),
		DiskUsage:    m.usage,
		ReadOnly:     m.readOnly,
	}
	p.last = m
	p.samples.push(sample)
	return sample, true
}

// loadsSince returns the CPU loads since an earlier measurement, taken the given seconds before. In a container
// with a CPU quota, the average is the used share of that quota.
func (m *hostMeasure) loadsSince(before *hostMeasure, seconds float64) []Float {
	list := loads(before.cpu, m.cpu)
	// The per-processor counters include other containers, so the average comes from the cgroup.
	if m.quota > 0 {
		list[0] = min(100, percent(max(0, m.work-before.work), m.quota*seconds))
	}
	return list
}

// loads returns the average CPU load, followed by the load of each processor present in both measurements.
// Differences are clamped at zero because the kernel's idle counters can decrease slightly.
func loads(before, after map[int64]cpuTimes) []Float {
	list := []Float{0}
	var work, total float64
	for _, number := range slices.Sorted(maps.Keys(after)) {
		b, known := before[number]
		if !known {
			continue
		}
		a := after[number]
		w := max(0, a.work-b.work)
		t := w + max(0, a.idle-b.idle)
		list = append(list, percent(w, t))
		work += w
		total += t
	}
	list[0] = percent(work, total)
	return list
}

// rates returns the Kibit/s of each device present in both measurements. A device whose counters have
// decreased, after a wraparound or reset, is omitted because its traffic is unknown.
func rates(before, after map[string]transfer, seconds float64) map[string][2]Float {
	list := make(map[string][2]Float, len(after))
	for name, a := range after {
		if b, known := before[name]; known && a.in >= b.in && a.out >= b.out {
			list[name] = [2]Float{Float(float64(a.in-b.in) / seconds / 128),
				Float(float64(a.out-b.out) / seconds / 128)}
		}
	}
	return list
}
