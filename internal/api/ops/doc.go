// Package ops declares what the client and the daemon must agree on about the ops.* methods: the traits of each
// method, and the result types that both sides compile against. The handlers are in package api, its subpackages why
// and drain, and apps/methods.
//
// The package is part of supervisorctl, so it imports nothing of the daemon. Start reading at traits.go.
package ops
