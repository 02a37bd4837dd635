// Package caller identifies on whose behalf an action is performed. The [Caller] is determined when a request
// arrives. It is then passed along in the context, and in the commands that the cluster sends to other nodes.
package caller
