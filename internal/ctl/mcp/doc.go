// Package mcp is the Model Context Protocol server with which AI assistants call the commands of supervisorctl.
//
// Start reading at [Serve]. The file stream.go validates the JSON-RPC messages, action.go lets actions outlive a
// cancelled request, and result.go prepares the output of a command for a language model.
package mcp
