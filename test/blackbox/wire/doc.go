// Wire is a slow network cable for tests. It delays, limits and drops the frames between two tap devices, so that
// the tests do not depend on the kernel's optional netem module.
//
// Usage:
//
//	wire HOST-DEVICE NETWORK-DEVICE
//
// Wire creates both devices, and runs until its input ends. Each line of the input is a link in JSON, which applies
// from then on. Wire confirms it with a line that has the number of IP bytes carried so far, in both directions.
//
// Start reading at link.go. The tests use this program through test/blackbox/harness/slow_links.py.
package main
