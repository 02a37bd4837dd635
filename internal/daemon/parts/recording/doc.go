// Package recording is the part of the daemon that records process and configuration events in the history of the
// node. Start reading at [Part.Open].
package recording
