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

	"github.com/supvisors/supvisors/internal/access/listener/sockdiag"
)

// errClosed reports that the client has closed its socket. The kernel shows root as the owner of such a socket,
// so the owner must not be trusted.
var errClosed = syscall.ENOTCONN

// querySockDiag returns the owner of the socket at remote that is connected to local. It uses sock_diag, whose
// cost does not depend on the number of connections.
func querySockDiag(remote, local netip.AddrPort) (uid uint32, err error) {
	kernel, err := sockdiag.Open()
	if err != nil {
		return 0, err
	}
	defer kernel.Close()
	found, err := kernel.Find(remote, local)
	switch {
	case err != nil:
		return 0, err
	case found.Peer != local.Port() || found.Inode == 0:
		// A different peer port means that Find matched a listening socket. Inode 0 means that the socket is
		// closed, and a closed socket may report the wrong user. The kernel reads the user first and the inode
		// second, so a non-zero inode proves that the socket was still open when the user was read.
		return 0, errClosed
	}
	return found.User, nil
}

// readProc is like querySockDiag, but scans /proc/net/tcp and /proc/net/tcp6. An IPv4 connection may be listed
// in either file, because an IPv6 socket can connect over IPv4.
func readProc(remote, local netip.AddrPort) (uid uint32, err error) {
	if remote.Addr().Is4() {
		uid, err = readProcTable("/proc/net/tcp", remote, local, false)
		if err == nil {
			return uid, nil
		}
	}
	return readProcTable("/proc/net/tcp6", remote, local, true)
}

func readProcTable(file string, remote, local netip.AddrPort, asIPv6 bool) (uid uint32, err error) {
	pair := " " + formatProcAddress(remote, asIPv6) + " " + formatProcAddress(local, asIPv6) + " "
	uid, err = findOwnerInTable(file, pair)
	if err == nil {
		// A socket that was closed during the first read may have shown root as its owner. If the socket is
		// still open in a second read, the first result was correct.
		_, err = findOwnerInTable(file, pair)
	}
	return uid, err
}

// formatProcAddress formats an address as in /proc/net/tcp: as hexadecimal 32-bit words in native byte order.
func formatProcAddress(a netip.AddrPort, asIPv6 bool) string {
	ip := a.Addr().AsSlice()
	if asIPv6 {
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

// findOwnerInTable returns the UID from the line of file that has this pair of addresses. It ignores sockets
// that no process has open.
func findOwnerInTable(file, pair string) (uid uint32, err error) {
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
