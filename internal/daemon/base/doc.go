// Package base defines the contract between the daemon and its parts.
//
// Start with part.go, which has the [Part] interface and its optional extensions for in-place upgrades. env.go has
// [Env], the values that exist before the first part. hooks.go has [Hooks], where parts register callbacks, and
// routes.go has the HTTP routes among those callbacks.
//
// A part gets everything else through its constructor. Package internal/cli/entrypoint wires the parts together.
package base
