// Package horizon implements Open Horizon's agent API for this node. Package rest/agent serves it over HTTP.
//
// Start reading at [Part] in part.go and [Agent] in agent.go. The other files cover:
//
//   - registry.go, register.go, unregister.go: the node's registration with the cluster
//   - settings.go, environment.go: attributes and the environment variables that they produce
//   - applications.go, definitions.go, suspend.go: services, their configurations, and suspending them
//   - agreements.go: listing and canceling agreements, which the subpackage agreement records
//   - events.go, status.go, trust.go: the event log, the node's status, and trusted certificates
//
// The package guarantees that:
//
//   - An acknowledged registration or unregistration survives a restart, regardless of the configuration.
//   - An operation runs to completion even if its client disconnects. An unregistration also survives a restart.
//   - The node is excluded from placement only while its state, or a start that must avoid it, requires that.
//   - Read-only methods never block, because each start of a process calls some of them.
//
// The cluster decides where applications run. Local processes are started and stopped through internal/supervisor,
// like for any local command.
package horizon
