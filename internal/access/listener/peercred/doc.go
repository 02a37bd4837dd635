// Package peercred identifies the local user at the other end of a TCP or Unix connection. The information comes from
// the kernel, so a client cannot forge it.
//
// [User] returns a UID only if it is certain: the client's socket is in the same network namespace, a process still
// has it open, and its owner is mapped into this user namespace. Otherwise User returns an error.
package peercred
