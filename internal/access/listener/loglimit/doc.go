// Package loglimit limits the log lines that a client can cause, so that refused requests cannot rotate the rest of the
// daemon's log away.
package loglimit
