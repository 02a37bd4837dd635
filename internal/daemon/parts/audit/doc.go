// Package audit is the part of the daemon that writes the audit log (audit=true) and serves it over HTTP.
//
// A seal is a signed checkpoint of the log. Each node sends its newest seal to its peers, whose copies reveal if the
// whole log is rewritten later. Start reading at [Part] in part.go; routes.go has the HTTP handlers.
package audit
