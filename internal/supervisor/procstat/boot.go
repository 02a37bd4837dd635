package procstat

import (
	"os"
	"strings"
)

// BootID returns the random ID that the kernel gave this boot of the host. Pids and start times identify a process
// only within one boot.
func BootID() (string, error) {
	data, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
	return strings.TrimSpace(string(data)), err
}
