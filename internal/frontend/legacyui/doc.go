// Package legacyui serves Supervisor's web pages: the process table with its actions, the tail of a log, and their
// static files. URLs, parameters, visible texts and the markup of a table row match Supervisor's, so that bookmarks,
// monitors and scripts keep working. Start reading at web.go.
//
// The package guarantees the following:
//   - Every action is performed by calling RPC methods.
//   - Cross-site requests cannot run actions; see classifyOrigin.
//   - Names, messages and logs are HTML-escaped, and no page may run a script or be framed.
//   - Only known static files are served. There are no directory listings.
//
// These differences from Supervisor are deliberate:
//   - HEAD requests work.
//   - An unknown action yields 400 with a message instead of 500.
//   - Redirects are relative, so that a proxy may add a path prefix.
//   - A failed restart is reported.
//   - A process in STARTING or BACKOFF can be stopped.
//   - The status page stays readable while the daemon shuts down.
package legacyui
