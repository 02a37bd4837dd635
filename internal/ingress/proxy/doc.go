// Package proxy is the HTTP handler of the ingress. It passes each request to a replica, directly if the replica is on
// this node, and otherwise in a hop through the ingress of the replica's node. All that it knows about the cluster is
// a [route.Table].
//
// Start reading at [Proxy.ServeHTTP].
package proxy
