// Package methodtable is the part of the daemon that connects the RPC methods of internal/api to the other parts. It also
// serves backups. Start reading at [Part.Open].
package methodtable
