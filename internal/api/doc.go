// Package api implements the daemon's RPC methods. XML-RPC, REST, MCP and the web pages all call the same method
// table, which [Table] builds. Each method is an [rpc.Method] that declares its parameters, its result, the required
// role and its handler.
//
// The supervisor.* methods are compatible with Supervisor, and the supvisors.* methods with Supvisors. The ops.*
// methods are extensions. Handlers keep no state of their own, apart from caches: they read snapshots of the supervisor
// or the cluster, or send requests to them.
//
// Start reading at table.go. The other files are:
//
//   - deps.go: the dependencies, which are checked for completeness.
//   - programs*.go: the supervisor.* methods.
//   - ops*.go: the ops.* methods.
//   - authorize.go and policies.go: authorization of calls that affect other nodes.
//   - names.go: the names of apps and replicated programs in place of process names.
//   - scope.go: filtering for users who are restricted to some programs.
//   - secrets.go: masking of secrets in responses to MCP clients.
//   - log*.go: the HTTP handlers that stream logs.
//
// These packages have further methods:
//
//   - supvisors: the supvisors.* methods and the event interface.
//   - why: ops.why.
//   - drain: the drain and the removal of nodes.
//   - internal/apps/methods: the roll-outs. They arrive as [Deps.AppMethods].
//
// The packages faults, param, topology, listing and clusterjobs hold what the methods share.
package api
