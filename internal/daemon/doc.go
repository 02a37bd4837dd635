// Package daemon implements supervisord, the long-running process.
//
// The process runs a sequence of sessions. A session reads the configuration, opens a list of parts (see base.Part),
// and runs until a shutdown, a restart or an upgrade. Start reading at [Main].
//
//   - daemon.go: startup, the session loop and signal handling
//   - session.go: opening, running and closing the parts
//   - upgrade.go, handover.go: in-place upgrades, and the state that is passed to the new binary
//   - detach.go, greeting.go: running in the background
//   - notify.go: sd_notify messages for systemd
//   - pidfile.go: the pid file
//   - memory.go: returning memory to the operating system after startup
package daemon
