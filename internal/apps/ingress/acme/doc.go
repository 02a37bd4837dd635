// Package acme gets and renews the certificates of domains, with the ACME protocol and its HTTP-01 challenge.
//
// All state is in [Records], which the nodes of a cluster share: certificates, accounts, and the last order of each
// name. Any node can therefore continue the work of another, and a restart repeats no order early.
//
// The records also say what serves a name until it has a certificate (interim.go), and which keys must be replaced
// and revoked (rotation.go).
//
// Start reading at [State], whose methods decide without I/O. An [Orderer] acts on those decisions.
package acme
