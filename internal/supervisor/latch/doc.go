// Package latch lets one goroutine wait for another with a timeout, without allocating. The daemon does that several
// times for each start and stop of a program, because slow file I/O must not block it.
package latch
