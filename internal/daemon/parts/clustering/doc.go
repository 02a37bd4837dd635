// Package clustering has the parts that make the daemon a node of a cluster. Start reading at [NewPlan].
//
//   - cluster.go: cluster options and rules files
//   - identity.go: node certificates
//   - membership.go: creating and running the cluster node
//   - local.go, authorize.go: the adapter between the cluster and the local process manager
//   - replicas.go, authorize_replicas.go: the same for replicas
//   - settings.go: the stored counts and stops of replicas
//   - standalone.go: the scheduler of replicas on a daemon without a cluster
//   - drain.go: draining the node and removing it from the cluster
//   - decisions.go: recording cluster decisions in the history of the Master
//   - broadcast.go: events and statistics for subscribers
//   - restarts.go: the configuration check before a restart of the whole cluster
//   - frozen.go: persistent state of partition_policy=FREEZE
package clustering
