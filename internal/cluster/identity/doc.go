// Package identity decides what becomes of a node's apps when the node moves into another cluster.
//
// [Decide] is the only rule. The roll-out core applies it to versions, the cluster core to counts, stops and secrets,
// and the join command to refuse a host that would lose an app. The two cores move at different moments, so the
// roll-out core describes its state in an [AppSummary], from which the cluster core derives the same claims.
package identity
