package cgroup

import (
	"os"
	"path/filepath"
	"strings"
)

const freezeFile = "cgroup.freeze"

// CanFreeze reports whether dir is a cgroup with a freezer, which needs Linux 5.2. dir may be "".
func CanFreeze(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, freezeFile))
	return dir != "" && err == nil
}

// Freeze begins to halt the processes of a cgroup, which cannot notice it.
func Freeze(dir string) error { return write(filepath.Join(dir, freezeFile), "1") }

// Thaw undoes Freeze.
func Thaw(dir string) {
	_ = write(filepath.Join(dir, freezeFile), "0") // The cgroup may be gone, or lack a freezer.
}

// IsRunning reports whether a cgroup exists, and is not completely frozen.
func IsRunning(dir string) bool {
	events, err := os.ReadFile(filepath.Join(dir, "cgroup.events"))
	return !os.IsNotExist(err) && !strings.Contains(string(events), "frozen 1")
}
