// Package auditchain defines the tamper-evident format of the audit log, and verifies it. Each line contains the
// hash of the previous line. A seal is an extra line whose signature covers all earlier lines. A file can be checked
// with [Verify], or with just sha256sum and openssl.
//
// The client verifies audit logs too, so this package does not depend on the daemon. Package auditlog writes the
// file. Start reading at [Record].
package auditchain
