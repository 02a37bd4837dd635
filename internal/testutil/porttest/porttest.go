package porttest

import (
	"fmt"
	"math/rand/v2"
	"net"
	"slices"
	"strconv"
	"syscall"
	"testing"
)

// The ports have five digits and lie below the default net.ipv4.ip_local_port_range.
const (
	lowest  = 10081 // Browsers refuse to connect to port 10080.
	highest = 32767
)

// Free returns n different unused ports in ascending order. They stay reserved until the test process exits.
func Free(t testing.TB, n int) []string {
	t.Helper()
	var ports []string
	for tries := 0; len(ports) < n; tries++ {
		if tries > highest-lowest {
			t.Fatalf("only %d of %d ports are free", len(ports), n)
		}
		port := strconv.Itoa(lowest + rand.IntN(highest-lowest+1))
		if reservePort(port) && isUnused(port) {
			ports = append(ports, port)
		}
	}
	slices.Sort(ports)
	return ports
}

// Range reserves n consecutive ports, as Free does, and returns the first.
func Range(t testing.TB, n int) string {
	t.Helper()
	for {
		first, _ := strconv.Atoi(Free(t, 1)[0]) // Free ends the test when no port is left.
		next := first + 1
		for next < first+n && next <= highest && reservePort(strconv.Itoa(next)) && isUnused(strconv.Itoa(next)) {
			next++
		}
		if next == first+n {
			return strconv.Itoa(first)
		}
	}
}

// reservePort claims a port among all test processes, and reports whether it succeeded. The claim is an
// abstract Unix socket that is never closed, so the kernel releases it when the process exits in any way.
func reservePort(port string) bool {
	fd, err := syscall.Socket(syscall.AF_UNIX, syscall.SOCK_STREAM|syscall.SOCK_CLOEXEC, 0)
	if err != nil {
		return false
	}
	if err := syscall.Bind(fd, &syscall.SockaddrUnix{Name: fmt.Sprintf("@supvisors-test-port-%s", port)}); err != nil {
		syscall.Close(fd)
		return false
	}
	return true
}

// isUnused reports whether the port is free for both TCP and UDP on all addresses.
func isUnused(port string) bool {
	stream, err := net.Listen("tcp", ":"+port)
	if err != nil {
		return false
	}
	stream.Close()
	packets, err := net.ListenPacket("udp", ":"+port)
	if err != nil {
		return false
	}
	packets.Close()
	return true
}
