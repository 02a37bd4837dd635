// Package control is the protocol between the daemon and an ingress process.
//
// The daemon sends each [Request] over a Unix socket, and the ingress sends one [Response] for it, in any order. A
// message is a length of four bytes followed by JSON, and may carry sockets. After an upgrade, an old ingress talks to
// a new daemon, so both sides ignore unknown fields.
//
// The ingress parses traffic from the internet, so the daemon does not trust it. It can only respond, and [Client]
// limits the size of its responses.
//
// Start reading at messages.go.
package control
