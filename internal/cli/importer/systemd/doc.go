// Package systemd imports systemd services, timers and sockets. Start reading at [Units.Translate].
package systemd
