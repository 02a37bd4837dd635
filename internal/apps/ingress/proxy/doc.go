// Package proxy is the HTTP handler of the ingress. It passes each request to a replica, directly if the replica is on
// this node, and otherwise in a hop through the ingress of the replica's node. All that it knows about the cluster is
// a [route.Table].
//
// Start reading at [Proxy.ServeHTTP]. It looks the request up in the immutable routes, and makes an exchange for it.
// The exchange is the transport of an httputil.ReverseProxy: it asks the balancer for a replica, makes an attempt
// there, and decides by the kind of failure whether another attempt is safe (retry.go).
package proxy
