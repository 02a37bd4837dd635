package crash

import (
	"fmt"
	"io"
	"strconv"
	"strings"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/supervisor/leftover"
)

// maxMessage is the longest message of the kernel, in bytes.
const maxMessage = 8 << 10

// outOfMemory is what is told of such a process.
const outOfMemory = "the kernel has killed it, as there was no memory left"

// killDelay is how long a process may take to end after the kernel has killed it.
const killDelay = 10 * time.Second

// together reports whether a kill and an end are the same event on a host that is up for so long. NTP corrects the clock of the daemon by up to 500 ppm, and
// not that of the messages, so they drift apart.
func together(killed, ended time.Time, up time.Duration) bool {
	return killed.Sub(ended).Abs() < killDelay+up/2000
}

// sinceBoot returns how long the host is up, without the time for which it slept.
func sinceBoot() time.Duration {
	var up unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_MONOTONIC, &up) // each Linux has it
	return time.Duration(up.Nano())
}

// kernelLog follows the messages of the kernel. It stays open, so a crash reads only those that are new. Its zero value begins with the oldest.
type kernelLog struct {
	mu     sync.Mutex
	fd     int // 0 for a daemon that may not read it, or is in a container
	opened bool
	kills  map[int]time.Time
}

// open reports whether the log can be read; mu is held.
func (k *kernelLog) open() bool {
	if !k.opened && leftover.HostPIDs() { // the messages have the pids of the host
		if fd, err := unix.Open("/dev/kmsg", unix.O_RDONLY|unix.O_NONBLOCK|unix.O_CLOEXEC, 0); err == nil {
			k.fd = fd
		}
	}
	k.opened = true
	return k.fd > 0
}

// skip leaves out the messages that the log has now.
func (k *kernelLog) skip() {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.open() {
		_, _ = unix.Seek(k.fd, 0, io.SeekEnd) // after an error they are read once
	}
}

// killedForMemory returns the pids that the kernel has killed because there was no memory left, and when.
func (k *kernelLog) killedForMemory() map[int]time.Time {
	k.mu.Lock()
	defer k.mu.Unlock()
	if !k.open() {
		return nil
	}
	if k.kills == nil || len(k.kills) > maxHeld {
		k.kills = map[int]time.Time{}
	}
	booted := time.Now().Add(-sinceBoot())
	var message [maxMessage]byte
	for {
		n, err := unix.Read(k.fd, message[:]) // one message at a time
		switch {
		case err == unix.EPIPE || err == unix.EINTR: // it was written over meanwhile
		case err != nil || n <= 0:
			return k.kills
		default:
			if pid, at, ok := killed(string(message[:n])); ok {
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

// killed understands a message like
//
//	3,412,5140900,-;Out of memory: Killed process 123 (python3) total-vm:…
//
// with the time in microseconds since the kernel began.
func killed(message string) (pid int, at time.Duration, ok bool) {
	head, text, _ := strings.Cut(message, ";")
	_, who, found := strings.Cut(text, "Killed process ")
	fields := strings.Split(head, ",")
	if !found || len(fields) < 3 {
		return 0, 0, false
	}
	micros, err := strconv.ParseInt(fields[2], 10, 64)
	if err != nil {
		return 0, 0, false
	}
	n, _ := fmt.Sscanf(who, "%d ", &pid)
	return pid, time.Duration(micros) * time.Microsecond, n == 1
}
