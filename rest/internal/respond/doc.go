// Package respond reads request bodies and writes responses for all REST APIs, with size limits and timeouts.
// Start with [Reader] and [Send].
package respond
