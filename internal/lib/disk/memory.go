package disk

import "golang.org/x/sys/unix"

// IsInMemory reports whether path is on a file system that a reboot empties.
func IsInMemory(path string) bool {
	var s unix.Statfs_t
	// Type is converted because it is signed and, on some architectures, too small for RAMFS_MAGIC.
	return unix.Statfs(path, &s) == nil && (uint32(s.Type) == unix.TMPFS_MAGIC || uint32(s.Type) == unix.RAMFS_MAGIC)
}
