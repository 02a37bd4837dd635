package address

import (
	"net"
	"net/netip"
	"runtime"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/process"
)

func TestRemoveAfterInterfaceHasDisappeared(t *testing.T) {
	// The thread stays locked, so that it ends with the test and no other goroutine runs in its network namespace.
	runtime.LockOSThread()
	if err := unix.Unshare(unix.CLONE_NEWNET); err != nil {
		t.Skip("needs root")
	}
	for _, ip := range []string{"10.9.9.50", "fd99::50"} {
		l := &link{
			Address: process.Address{IP: ip, Bits: 24, Interface: "gone0"},
			ip:      netip.MustParseAddr(ip),
			nic:     net.Interface{Index: 4711, Name: "gone0"},
		}
		if err := l.remove(); err != nil {
			t.Errorf("remove %s: %v", ip, err)
		}
	}
}
