// Package actionlog records the commands and rejected requests of clients in the node's history, with secrets
// redacted. Start with [Recorder].
package actionlog
