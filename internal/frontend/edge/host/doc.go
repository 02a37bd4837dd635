// Package host inspects and changes the machine that the daemon runs on. It knows nothing of applications or update
// locks. Start reading at the System interface in system.go.
package host
