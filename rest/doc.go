// Package rest serves the methods of an [rpc.Table] over HTTP with JSON, and describes them in OpenAPI and
// Swagger documents. Paths, HTTP methods and parameters are compatible with Supvisors' own gateway,
// supvisorsflask. Start with [New]. A [Stream] adds server-sent events.
//
// # Routes
//
// The routes are derived from the method table. A method's path is /namespace/name, and methods in the
// supvisors namespace drop their get_ prefix. Read-only methods use GET, and the others use POST. Required
// parameters are path segments, while wait, extra_args and a few others come from the query or the body. The
// variants table in route.go lists the exceptions.
//
// A path is split before its segments are decoded, so a name may contain %2F.
//
// # Responses
//
// A successful response has the method's result as its body, without an envelope. An error response is a JSON
// object with a message and, for an RPC fault, the fault code. It may also have a hint with the next step.
// When a client disconnects, the context of its call is canceled.
//
// # Security
//
// The package does not authenticate clients. It does reject cross-origin browser requests that could change
// state, unless their origin is trusted.
package rest
