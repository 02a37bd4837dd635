// Package backupfile reads and verifies the archive of a node's backup. The client uses [Walk] to check a download,
// and the command restore to unpack it.
package backupfile
