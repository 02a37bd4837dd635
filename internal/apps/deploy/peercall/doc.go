// Package peercall lets the nodes of a roll-out call a function on each other, with JSON arguments and results.
//
// [Handler] serves the function at an endpoint. [Call] and [CallAll] take the same function, so that the compiler
// checks the types on both sides, and so that a call to the local node needs no request.
package peercall
