// Package reference describes the RPC methods to their users. [Help] returns the text of system.methodHelp, and [Page]
// returns the same facts for all methods as a page of the manual.
//
// Arguments, roles, routes and the names and types of members are derived from each rpc.Method. Two embedded files
// supply what cannot be derived: members.txt has the meaning of each member, and faults.txt has the faults of each
// method. [Check] finds what these files lack. The package searches them for each request and caches nothing, so that
// they cost an idle daemon no heap memory.
//
// Start reading at method.go.
package reference
