// Package auditlog records the actions of users in a tamper-evident file. Each line contains the hash of the previous
// line. A seal is an extra line whose signature covers all earlier lines. The file can be checked with [Verify], or
// with just sha256sum and openssl.
//
// Start with record.go for the format and log.go for writing.
package auditlog
