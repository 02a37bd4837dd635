// Package restapi serves the REST API, either as a part of the daemon (part.go) or as the command "supvisors rest",
// a gateway in front of a daemon that runs elsewhere (gateway.go).
package restapi
