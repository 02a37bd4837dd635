package crash

import (
	"bufio"
	"bytes"
	"fmt"
	"os"
	"strconv"
	"strings"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/supervisor/leftover"
)

// kernelLog is where the kernel tells which processes it has killed.
const kernelLog = "/dev/kmsg"

// maxMessage is the longest message there, in bytes.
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

// killedForMemory returns the processes, by their pids, that the kernel has killed because there was no memory left, and when. There are none for a daemon that
// may not read its messages, or is in a container.
func killedForMemory() map[int]time.Time {
	if !leftover.HostPIDs() { // the messages have the pids of the host
		return nil
	}
	count := countedKills() // without it, the messages are read each time
	knownKills.Lock()
	defer knownKills.Unlock()
	if count == "0" || count != "" && count == knownKills.count {
		return knownKills.all
	}
	knownKills.count, knownKills.all = count, readKills()
	return knownKills.all
}

// countedKills returns how many processes the kernel has killed, "" if it does not tell. The kernel sums up all its counters for each read, and the first
// read of the scanner is large enough for this one.
func countedKills() string {
	counters, err := os.Open("/proc/vmstat")
	if err != nil {
		return ""
	}
	defer counters.Close()
	for lines := bufio.NewScanner(counters); lines.Scan(); {
		if count, ok := bytes.CutPrefix(lines.Bytes(), []byte("oom_kill ")); ok {
			return string(count)
		}
	}
	return ""
}

// knownKills spares a crash the thousands of reads of all messages, unless the kernel has counted another kill.
var knownKills struct {
	sync.Mutex
	count string
	all   map[int]time.Time
}

func readKills() map[int]time.Time {
	file, err := unix.Open(kernelLog, os.O_RDONLY|unix.O_NONBLOCK|unix.O_CLOEXEC, 0)
	if err != nil {
		return nil
	}
	defer unix.Close(file)
	booted := time.Now().Add(-sinceBoot())
	all, message := map[int]time.Time{}, make([]byte, maxMessage)
	for {
		n, err := unix.Read(file, message) // one message at a time
		switch {
		case err == unix.EPIPE || err == unix.EINTR: // it was written over meanwhile
		case err != nil || n <= 0:
			return all
		default:
			if pid, at, ok := killed(string(message[:n])); ok {
				all[pid] = booted.Add(at)
			}
		}
	}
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
