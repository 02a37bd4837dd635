// Package agent serves the agent API, which is compatible with the HTTP API of an Open Horizon agent. Paths,
// bodies and statuses are those that clients such as hzn expect. An [Agent] implements the operations, and
// [New] returns the handler. The route table is in routes.go, and the other files are named after the resources
// that they serve.
//
// The handler guarantees the following:
//
//   - A client can do only what its key allows, and the body is read only after authentication. Only the global
//     key can change anything.
//   - Names, states, attributes with their mappings, and certificates are validated before they reach the
//     Agent.
//   - No response contains an attribute's password. Values of variables whose names suggest a secret are shown
//     only to the global key. Neither is logged.
//   - A path is split before its segments are decoded, so a name may contain %2F.
//   - When a client disconnects, the context of its call is canceled.
package agent
