// Package param declares the parameters and results that the RPC methods of several packages share, and reads the
// options of a call. The method table finds the processes that a call concerns by the names of these parameters.
package param
