// Package key creates and verifies the keys for a node's HTTP APIs. The keys are derived from a persisted secret, so
// they stay the same across restarts. The keys themselves are stored only in the key files for the operator.
//
// Start with [Open].
package key
