// Package settings holds the durable part of the cluster's desired state, such as the number of replicas that a
// user has asked for and the replicas that a user has stopped.
//
// Each setting is a [Record] of its own, and so is its removal. Of two records with the same key, the later one wins
// by a hybrid logical clock. Nodes can therefore merge their records in any order and reach the same [Set]. A
// [Lineage] keeps the records of different clusters apart.
//
// The package has no clock and does no I/O. Package cluster replicates the records, and its driver stores them.
// Start reading at record.go.
package settings
