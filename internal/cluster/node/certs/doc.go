// Package certs manages the credentials that make a host a node of a cluster: the cluster's certificate
// authority (CA), the node's certificate, join tokens, and the state that all nodes share. It handles only
// files, certificates and TLS settings. Package enroll makes the network calls between nodes.
//
// The CA key is stored on one node, and on any nodes to which it was copied. A node is identified by the
// fingerprint of its public key. It keeps that key when its certificate is renewed, and gets a new key each
// time it joins. Revoking a node means rejecting its key.
//
// A node with the CA key is a holder. After a holder was revoked, a certificate alone proves nothing: its key must
// be listed in [Shared], or have an [Endorsement] of a remaining member.
//
// Start reading at [Node] and [Shared]. authority.go issues certificates, token.go handles join tokens, and
// files.go installs the files. lineage.go orders the authorities of a cluster, and trust.go moves a node to the next one.
package certs
