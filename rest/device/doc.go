// Package device serves the device API, which is compatible with the HTTP API of the balena (formerly Resin)
// supervisor. Paths, bodies and statuses are those that balena clients expect. A [Device] implements the
// operations, and [New] returns the handler. The route table is in routes.go.
//
// The handler guarantees the following:
//
//   - A client can do only what its key allows, and the body is read only after authentication.
//   - /ping and /v1/healthy need no key and never block.
//   - Dangerous operations (purge, reboot, shutdown, host-config, fleet) are rejected before they reach the
//     Device, unless [Device.Allows] enables them.
//   - Keys are never logged or forwarded, and a caller without a key never receives secrets.
//   - A path is split before its segments are decoded, so a name may contain %2F.
//   - When a client disconnects, the context of its call is canceled.
package device
