// Package auditlog writes the audit log, which records the actions of users, and manages the key that seals it.
// Package auditchain defines the format. Start reading at [Open] in log.go.
package auditlog
