// Package supvisors implements the supvisors.* RPC methods and the messages of the event interface, which are
// compatible with Supvisors. Only a node of a cluster has these methods. Package api puts them into the method table,
// which authorizes each call and converts errors to faults.
//
// Start reading at [Methods]. The methods are declared in these files:
//
//   - status.go: the state of the cluster, with the result types in types.go.
//   - actions.go: requests to the cluster, such as starts and stops. jobs.go and schedules.go extend them to jobs.
//   - programs.go: changes of the programs of this node.
//   - options.go: the log level and the statistics.
//
// feed.go has the event interface.
package supvisors
