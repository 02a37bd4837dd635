package stats

import "time"

// Supervisord is the name under which the daemon's own usage is reported, excluding its children.
const Supervisord = "supervisord"

// A Sample is published at the end of each integration period. It is a HostSample or a ProcessSample.
type Sample interface {
	// Header returns the name of the Supvisors event that carries the sample.
	Header() string
	sample()
}

// A HostSample is the load of the host over one period, as in Supvisors' hstats event. Its maps and slices are
// shared with the history and must not be modified.
type HostSample struct {
	Identifier   string `json:"identifier"`
	NowMonotonic Float  `json:"now_monotonic"` // CLOCK_MONOTONIC, seconds
	TargetPeriod Float  `json:"target_period"` // as configured, seconds
	// Period holds the start and end of the interval, in seconds since the first measurement.
	Period [2]Float `json:"period"`
	// CPU holds loads in percent: first the average, then each core in numerical order.
	CPU []Float `json:"cpu"`
	// Mem is the percentage of memory that is not available.
	Mem Float `json:"mem"`
	// NetIO holds the received and sent Kibit/s of each running interface.
	NetIO map[string][2]Float `json:"net_io"`
	// DiskIO holds the read and written Kibit/s of each block device.
	DiskIO map[string][2]Float `json:"disk_io"`
	// DiskUsage holds the percentage of used space for each mount point on a block device.
	DiskUsage map[string]Float `json:"disk_usage"`
	// ReadOnly lists the mount points of read-only file systems. It is not sent to clients or other nodes.
	ReadOnly []string `json:"-"`
}

// Header returns hstats.
func (HostSample) Header() string { return "hstats" }
func (HostSample) sample()        {}

// ProcessSample is the load of a program and of all its descendants over one period: the pstats event of Supvisors.
type ProcessSample struct {
	Namespec     string `json:"namespec"`
	Identifier   string `json:"identifier"`
	PID          int    `json:"pid"`
	NowMonotonic Float  `json:"now_monotonic"` // CLOCK_MONOTONIC, seconds
	TargetPeriod Float  `json:"target_period"` // as configured, seconds
	// Period holds the start and end of the interval, in seconds since the first measurement of this pid.
	Period [2]Float `json:"period"`
	CPU    Float    `json:"cpu"` // percent of one core (IRIX mode)
	Mem    Float    `json:"mem"` // percent of the physical memory that is resident
}

// Header returns pstats.
func (ProcessSample) Header() string { return "pstats" }
func (ProcessSample) sample()        {}

// Point is one entry in the history of a program.
type Point struct {
	NowMonotonic Float `json:"now_monotonic"` // CLOCK_MONOTONIC, seconds
	CPU          Float `json:"cpu"`           // percent of one core (IRIX mode)
	Mem          Float `json:"mem"`           // percent of the physical memory that is resident
}

// ProcessHistory holds the samples of a program since its last start.
type ProcessHistory struct {
	PID int
	// Begin is the CLOCK_MONOTONIC time of the first measurement, in seconds.
	Begin Float
	// Points is sorted oldest first. The slice is shared and must not be modified.
	Points []Point
}

// instant is one reading of the clocks.
type instant struct {
	time time.Time // used to compute durations
	mono Float     // CLOCK_MONOTONIC in seconds, published in samples
}

// secondsSince returns the time that has passed since an earlier instant.
func (i instant) secondsSince(earlier instant) float64 { return i.time.Sub(earlier.time).Seconds() }
