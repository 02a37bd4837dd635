// Package auth authenticates HTTP clients and decides what they may do. A client is identified by a password, by an
// access token, or as the owner of the other end of a Unix socket.
//
// Start with [Authenticator.Protect], which wraps every handler of a listener. The files are:
//
//   - authenticator.go: authentication and authorization of one request
//   - gate.go: the node's users, which all listeners share
//   - password.go: password comparison, and the lockout after failed logins
//   - tokens.go and tokenlist.go: access tokens and their replication
//   - detached.go: rejection of tokens after the node has left its cluster
//   - proxy.go: single sign-on through a trusted proxy
//   - hosts.go: protection against DNS rebinding on ports without a login
//   - peers.go: authorization of requests that other nodes forward
//   - verified.go: the additional check for calls that expose the host
package auth
