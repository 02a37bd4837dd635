// Package appsocket serves Supervisor's XML-RPC methods to the event listeners of apps, such as superlance's memmon.
//
// Such a listener runs as the app's user, who must not open the daemon's own socket. Its SUPERVISOR_SERVER_URL names
// a socket of the app instead, where it can see and control only the processes of that app. [Part] opens and closes
// the sockets, and handler.go decides who may call what.
package appsocket
