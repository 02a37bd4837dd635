// Package backup writes the state folder of a running node into one file, and puts it back.
//
// The file is a tar.gz. manifest.json comes first, then the state below state/ and the configuration files below config/, and last SHA256SUMS with
// the checksums of all. Without that the file was cut.
package backup
