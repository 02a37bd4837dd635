// Package rpc implements XML-RPC as Supervisor uses it. It provides a client, a server, and the encoding of
// requests, responses and faults.
//
// # Calling a daemon
//
// [NewClient] returns a [Client] for a daemon's TCP port or Unix socket. The common calls have methods with typed
// results, such as [Client.GetAllProcessInfo] and [Client.StartProcess]. [Client.Call] calls any other method by
// name. An error that the server reports is a [*Fault] with a code such as [BadName].
//
// # Calling a cluster
//
// Any node answers for its whole cluster, through methods such as [Client.GetSupvisorsState] and
// [Client.StartApplication]. They call the namespace supvisors, and also work with Python Supvisors 0.19. Where
// Supervisor has a method of the same name, the cluster's method has the word Cluster in its name, as in
// [Client.StartClusterProcess]. A call that the cluster's state does not allow results in a [BadSupvisorsState] fault.
//
// # Serving methods
//
// A [Method] describes one method and holds its implementation. [NewTable] collects methods in a [Table], and a
// [Handler] serves the table over HTTP. The package does not authenticate clients. To restrict access, wrap the
// Handler and use [WithAccess], or set Table.Guard.
//
// # Values
//
// The decoder returns these Go types:
//
//	string     for <string> and untyped text
//	bool       for <boolean>
//	int        for all integer types; see Integer for 32-bit platforms
//	float64    for <double>
//	[]byte     for <base64>
//	time.Time  for <dateTime.iso8601>, in UTC
//	[]any      for <array>
//	Map        for <struct>
//	nil        for <nil/>
//
// The encoder accepts the same types except nil, which standard XML-RPC cannot represent. It also accepts all Go
// integer and float types, slices, arrays, maps with string keys, pointers and structs.
//
// The exported fields of a struct become members, in the order of their declaration. The tag `xmlrpc:"name"` sets
// the member's name, the name "-" omits the field, and the option ",omitempty" omits a zero value. The fields of an
// embedded struct are treated as fields of the outer struct. [Assign] and [Client.Call] use the same tags to decode
// into a struct.
//
// # Guarantees
//
//   - Decoding takes time and memory in proportion to the length of the document. Nesting is limited, document type
//     definitions are rejected, and no input makes the decoder panic.
//   - The encoder writes well-formed XML, even for strings with control characters or invalid UTF-8, which it
//     replaces. Otherwise its output is identical to that of Python's xmlrpc.client, so scripts that parse it line by
//     line keep working. Only [EncodeLenientReply] may write malformed XML.
//   - A method is looked up by its exact name, and receives validated arguments. A panic in it becomes a fault.
//   - [Table], [Handler] and [Client] are safe for concurrent use.
package rpc
