// Package peerconn keeps the HTTP connections from a node to its peers open between requests.
//
// A kept connection may be stale: the peer has restarted or is being upgraded, a firewall has forgotten the
// connection, or a certificate is no longer valid. [Pool.RoundTrip] then uses a new connection, but never lets a
// peer act twice on one request. It relies on two properties of every peer: a GET request changes nothing unless it
// asks for another protocol, and a peer acts on a request only after it has read the whole body, which the
// signature covers.
//
// A response may take any time once its headers have arrived. [Pool.CancelRequests] ends that wait when the peer is lost.
//
// [FetchJSON] sends one request with JSON bodies, and a [RequestError] says which request to which node has failed.
package peerconn
