// Package stats measures the host and the programs of one node. It reads /proc once per collecting period,
// averages the measurements over up to three integration periods, and keeps histories of a fixed depth. Start
// reading at Collector. Meter and HostMeter take single measurements on demand.
//
// All reading and publishing happens in the goroutine of Collector.Run, except for statfs, which may block
// forever and gets one goroutine per mount. Histories are immutable slices, so readers need no lock or copy and
// never delay sampling. Memory use is bounded by the running programs, the periods and the depth. The next
// sample frees the data of a program that has exited. A failed read costs one sample and is logged once per
// kind of failure.
//
// In a container with memory or CPU limits, the memory, average load and number of cores refer to the
// container.
//
// The units are those of Supvisors: CPU in percent (IRIX mode, so two busy cores are 200), memory in percent of
// physical memory, network and disk I/O in Kibit/s, and partitions in percent of the space that an unprivileged
// user can fill. The values deliberately differ from Supvisors in three cases:
//
//   - A processor that goes online or offline is omitted from the sample instead of shifting the others.
//   - The CPU time of reaped children counts, so a program's load does not become negative when a child exits.
//   - Disabling statistics discards them, so no value is an average over a time without measurements.
package stats
