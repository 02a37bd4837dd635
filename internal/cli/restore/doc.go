// Package restore implements "supvisors restore", which replaces the state folder of a node with a backup.
// Start reading at [Main]. revocations.go keeps revoked credentials from becoming valid again.
package restore
