package peercred

import (
	"bufio"
	"encoding/binary"
	"fmt"
	"net/netip"
	"os"
	"strconv"
	"strings"
	"syscall"

	"github.com/supvisors/supvisors/internal/listener/sockdiag"
)

// errClosed is about a client that has gone: its socket belongs to nobody any more, for which the kernel says root.
var errClosed = syscall.ENOTCONN

// askKernel finds the socket at remote that is connected to local by sock_diag, which takes as long for any number of connections.
func askKernel(remote, local netip.AddrPort) (uid uint32, err error) {
	kernel, err := sockdiag.Open()
	if err != nil {
		return 0, err
	}
	defer kernel.Close()
	found, err := kernel.Find(remote, local)
	switch {
	case err != nil:
		return 0, err
	case found.Peer != local.Port() || found.Inode == 0: // a listener at the address of the client; the kernel has read the inode after the user
		return 0, errClosed
	}
	return found.User, nil
}

// readProc finds the same socket in the lists of all connections. An IPv6 socket may be connected by IPv4.
func readProc(remote, local netip.AddrPort) (uid uint32, err error) {
	if remote.Addr().Is4() {
		uid, err = readList("/proc/net/tcp", remote, local, false)
		if err == nil {
			return uid, nil
		}
	}
	return readList("/proc/net/tcp6", remote, local, true)
}

func readList(file string, remote, local netip.AddrPort, wide bool) (uid uint32, err error) {
	pair := " " + procAddress(remote, wide) + " " + procAddress(local, wide) + " "
	uid, err = findLine(file, pair)
	if err == nil {
		// Who closed meanwhile may have been read as root. Who still has the connection was himself before.
		_, err = findLine(file, pair)
	}
	return uid, err
}

// procAddress writes an address as the kernel does there: words of 32 bits in the order of the machine.
func procAddress(a netip.AddrPort, wide bool) string {
	ip := a.Addr().AsSlice()
	if wide {
		whole := a.Addr().As16()
		ip = whole[:]
	}
	var b strings.Builder
	for ; len(ip) > 0; ip = ip[4:] {
		fmt.Fprintf(&b, "%08X", binary.NativeEndian.Uint32(ip))
	}
	fmt.Fprintf(&b, ":%04X", a.Port())
	return b.String()
}

// findLine returns the user in the line with this pair of addresses, whose socket some process has open.
func findLine(file, pair string) (uid uint32, err error) {
	f, err := os.Open(file)
	if err != nil {
		return 0, err
	}
	defer f.Close()
	lines := bufio.NewScanner(f)
	for lines.Scan() {
		if !strings.Contains(lines.Text(), pair) {
			continue
		}
		if fields := strings.Fields(lines.Text()); len(fields) > 9 && fields[9] != "0" {
			n, err := strconv.ParseUint(fields[7], 10, 32)
			return uint32(n), err
		}
	}
	if err := lines.Err(); err != nil {
		return 0, err
	}
	return 0, errClosed
}
