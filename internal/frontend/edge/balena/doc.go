// Package balena implements balena's device API for this node. Package rest/device serves it over HTTP.
//
// Start reading at [Part] in part.go and [Device] in device.go. The other files cover:
//
//   - apps.go, purge.go, place.go: starting, stopping, purging and placing applications
//   - operation.go, mutex.go, followlocks.go: exclusive access to applications, and their update locks
//   - update.go, apply.go, files.go: applying changes of the configuration files
//   - power.go, hostconfig.go, blink.go: actions on the host
//   - fleet.go, forward.go: requests for other nodes
//   - topology.go: the differences between a cluster and a standalone daemon
//   - identity.go, state.go, health.go, probe.go: the device's IDs, state and health
//
// The package guarantees that:
//
//   - No process is stopped while its application holds its update lock, unless the client forces that.
//   - An operation runs to completion even if its client disconnects.
//   - Processes that an operation stops temporarily are started again, even if the operation fails.
//   - A process of a managed application is not started here while it runs on another node.
//   - [Device.Health] never blocks.
//   - All changes to the host go through host.System.
//
// Processes are started and stopped through internal/supervisor, like for any local command. The update locks do not
// restrict the cluster or supervisorctl.
package balena
