// Package rpcorder implements the XML-RPC call with which nodes of earlier releases send orders to each other.
// [Encode] writes such a call, and [NewHandler] serves it. The package node signs and authenticates the requests.
package rpcorder
