package crash

import (
	"fmt"
	"io"
	"strconv"
	"strings"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/lib/posix"
	"github.com/supvisors/supvisors/internal/supervisor/leftover"
)

// maxMessage is the maximum length of a kernel log message in bytes.
const maxMessage = 8 << 10

// outOfMemory is the cause reported for a process that the kernel's OOM killer terminated.
const outOfMemory = "the kernel has killed it, as there was no memory left"

// killDelay is how long a process may take to end after the kernel has killed it.
const killDelay = 10 * time.Second

// isSameEvent reports whether an OOM kill and a process exit are close enough in time to be the same event. The
// tolerance grows with the host's uptime, because NTP slews the daemon's clock by up to 500 ppm but not the
// kernel log's clock.
func isSameEvent(killed, ended time.Time, up time.Duration) bool {
	return killed.Sub(ended).Abs() < killDelay+up/2000
}

// kernelLog reads /dev/kmsg. The file stays open, so that each crash only reads the new messages. The zero
// value starts at the oldest message.
type kernelLog struct {
	mu sync.Mutex
	// fd is 0 if the daemon may not read the kernel log or runs in a container.
	fd     int
	opened bool
	kills  map[int]time.Time
}

// open opens the kernel log on first use and reports whether it is readable. The caller holds k.mu.
func (k *kernelLog) open() bool {
	// Kernel messages contain host pids, which are useless in another pid namespace.
	if !k.opened && leftover.HostPIDs() {
		if fd, err := unix.Open("/dev/kmsg", unix.O_RDONLY|unix.O_NONBLOCK|unix.O_CLOEXEC, 0); err == nil {
			k.fd = fd
		}
	}
	k.opened = true
	return k.fd > 0
}

// skip discards the messages that are currently in the kernel log.
func (k *kernelLog) skip() {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.open() {
		// If the seek fails, the old messages are merely read once.
		_, _ = unix.Seek(k.fd, 0, io.SeekEnd)
	}
}

// readOOMKills returns the time of each OOM kill in the kernel log, by pid.
func (k *kernelLog) readOOMKills() map[int]time.Time {
	k.mu.Lock()
	defer k.mu.Unlock()
	if !k.open() {
		return nil
	}
	if k.kills == nil || len(k.kills) > maxBuffered {
		k.kills = map[int]time.Time{}
	}
	booted := time.Now().Add(-posix.Monotonic())
	var message [maxMessage]byte
	for {
		// Each read returns exactly one message.
		n, err := unix.Read(k.fd, message[:])
		switch {
		// Retry. EPIPE means that the kernel overwrote the next message in its ring buffer.
		case err == unix.EPIPE || err == unix.EINTR:
		case err != nil || n <= 0:
			return k.kills
		default:
			if pid, at, ok := parseOOMKill(string(message[:n])); ok {
				k.kills[pid] = booted.Add(at)
			}
		}
	}
}

func (k *kernelLog) close() {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.fd > 0 {
		unix.Close(k.fd)
	}
	k.fd = 0
	k.opened = true
}

// parseOOMKill returns the pid and the time since boot from a kernel message such as the following, whose third
// field is in microseconds:
//
//	3,412,5140900,-;Out of memory: Killed process 123 (python3) total-vm:…
func parseOOMKill(message string) (pid int, at time.Duration, ok bool) {
	head, text, _ := strings.Cut(message, ";")
	_, victim, found := strings.Cut(text, "Killed process ")
	fields := strings.Split(head, ",")
	if !found || len(fields) < 3 {
		return 0, 0, false
	}
	micros, err := strconv.ParseInt(fields[2], 10, 64)
	if err != nil {
		return 0, 0, false
	}
	n, _ := fmt.Sscanf(victim, "%d ", &pid)
	return pid, time.Duration(micros) * time.Microsecond, n == 1
}
