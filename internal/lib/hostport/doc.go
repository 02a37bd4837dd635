// Package hostport parses network addresses as Supervisor writes them. It is separate from package listener so
// that the client can read a configuration on any operating system. Start reading at [Parse].
package hostport
