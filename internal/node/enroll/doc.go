// Package enroll is how a node takes part in a cluster that has an identity of its own: it keeps the certificate of the node and renews it, exchanges what
// all nodes know with the others, and lets new hosts in.
//
// Nodes call each other over TLS with their certificates, and with nothing else: a node that was down while the secret of gossip changed gets the new one
// this way. What two nodes tell each other merges in any order, so it does not matter which node calls.
package enroll
