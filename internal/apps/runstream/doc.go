// Package runstream is the protocol of "supervisorctl run". The client and the daemon share it, and nodes use it to
// relay a command.
//
// A stream is a WebSocket on Path + APP. Each binary message is a [Frame]. The client sends Start, and then input,
// signals and window sizes. The node sends Started, output, and finally Exit, after which the client closes the stream.
//
// The client may have only InputWindow frames of input unacknowledged. So a node can always keep reading, and notices
// a signal or a lost client even if the command ignores its input. Output is throttled by the connection itself.
package runstream
