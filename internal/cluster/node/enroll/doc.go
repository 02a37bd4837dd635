// Package enroll maintains a node's identity in a cluster that has its own certificate authority (CA). It
// stores and renews the node's certificate, synchronizes the shared state ([certs.Shared]) with the other
// nodes, and admits new hosts.
//
// Nodes authenticate these calls with their TLS certificates alone, so a node that was down while the gossip
// secret changed can still fetch the new secret. The shared state merges in any order, so it does not matter
// which node initiates a call.
//
// Start reading at [Manager] in manager.go. exchange.go synchronizes the shared state, join.go and namecheck.go
// admit hosts, renew.go renews the certificate, secret.go revokes nodes and rotates the secret, and claim.go
// and copies.go detect renamed and cloned hosts. rotation.go replaces the authority, and rotationstep.go is each
// node's part in that. holders.go tracks and hands over the CA key, and refill.go keeps it on two voters.
// unlisted.go recognizes the members that joined in this node's absence. largejoin.go, delta.go and history.go keep the
// exchanges of a large cluster small.
//
// removed.go records the removal of a node, and finalremoval.go revokes the certificate of a removed node.
package enroll
