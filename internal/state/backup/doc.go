// Package backup saves the state folder of a running node to an archive, and restores it.
//
// The archive is a tar.gz file. It contains manifest.json, then the state below state/ and the configuration
// files below config/, and finally SHA256SUMS with the checksums of all files. An archive without SHA256SUMS is
// truncated.
//
// To make a backup, call [Take] and then [Snapshot.Write]. To restore one, call [Restore].
package backup
