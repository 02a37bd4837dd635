// Package carrier brings an [intent.Command] to the RPC methods that carry it out. Their parameters are fixed by
// Supervisor and Supvisors, so the command travels beside them, like the caller.
//
// Whoever makes RPC calls for a command uses [With]. Only the code of RPC methods uses [Command], and passes the result
// on as an argument. A call to another node carries only the part that is [Forwarded].
package carrier
