// Package authentication is the part of the daemon that sets up authentication. It stores the API tokens, replicates them
// across the cluster, and warns about insecure settings. Start reading at [Part.Open].
package authentication
