// Package login defines the login string, "svc_…", which has everything that a client needs to reach a cluster: the
// addresses of the nodes, the fingerprint of their certificate authority, and a token.
//
// The daemon creates the string in the method ops.login_create, and supervisorctl reads it. Start reading at [Login].
package login
