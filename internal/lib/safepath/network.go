package safepath

import (
	"path/filepath"
	"slices"

	"golang.org/x/sys/unix"
)

// networkFileSystems has the type numbers of the file systems that several hosts can mount at once. FUSE is missing,
// because many local file systems use it too.
var networkFileSystems = []uint32{
	unix.NFS_SUPER_MAGIC, unix.SMB_SUPER_MAGIC, unix.SMB2_SUPER_MAGIC, unix.CIFS_SUPER_MAGIC, unix.CEPH_SUPER_MAGIC,
	unix.AFS_SUPER_MAGIC, unix.AFS_FS_MAGIC, unix.OCFS2_SUPER_MAGIC,
	0x01161970, // GFS2
	0x0bd00bd0, // Lustre
}

// IsOnNetwork reports whether a path, or else its closest parent that exists, is on a network file system.
func IsOnNetwork(path string) bool {
	var info unix.Statfs_t
	if unix.Statfs(path, &info) != nil {
		return path != filepath.Dir(path) && IsOnNetwork(filepath.Dir(path))
	}
	return slices.Contains(networkFileSystems, uint32(info.Type))
}
