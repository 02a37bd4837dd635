// Package logjson reads the JSON object of a log line, as it stands in a log with log_format=json and in the log streams
// for clients and peers. It is several times faster than encoding/json, because it knows the order of the members.
// Start reading at [Decoder].
package logjson
